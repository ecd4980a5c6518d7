/** Tests the negotiation of services, with peers of earlier and later releases. */
import t from 'tap'
import { encodeRefusal } from '../../../lib/node/rpc/handshake.ts'
import { frameKinds } from '../../../lib/node/rpc/peer-frames.ts'
import type { PeerError, PeerService } from '../../../lib/node/rpc/types.ts'
import { startPeer, text } from './peer-nodes.ts'
import { RawPeer } from './raw-peer.ts'

async function connectedTo(t, services: readonly number[]) {
  const node = await startPeer((close) => t.teardown(close), { nodeId: 1 })
  const raw = await RawPeer.open((close) => t.teardown(close), node.port)
  raw.hello({ nodeId: 9, services })
  await raw.next('hello')
  const errorKind = (service: PeerService) =>
    node.peers
      .request({ nodeId: 9, address: undefined }, service, text(''), 60_000)
      .catch(({ kind }: PeerError) => kind)
  const rejectedWith = async (service: PeerService, reason: string) => {
    const kind = errorKind(service)
    const { correlationId } = await raw.next('request')
    raw.write(frameKinds.error, undefined, correlationId, {
      header: encodeRefusal({ kind: 'failed', reason }),
      attachments: [],
    })
    return kind
  }
  return { errorKind, rejectedWith }
}

t.test('only the handshake decides which services a peer has', async (t) => {
  const { errorKind, rejectedWith } = await connectedTo(t, [1, 2, 200])
  t.equal(await errorKind('leadership'), 'unsupported')
  t.equal(await rejectedWith('controller', 'release samsa has no service 2'), 'failed')
})

t.test('a release that lists no services gets every request', async (t) => {
  const { rejectedWith } = await connectedTo(t, [])
  t.equal(await rejectedWith('leadership', 'release samsa has no service 6'), 'unsupported', 'version 0.2.0')
  t.equal(await rejectedWith('leadership', 'there is no service 6 in release samsa'), 'unsupported', 'version 0.1.0')
  t.equal(await rejectedWith('leadership', 'no broker is running on this node'), 'failed', 'version 0.3.0')
})
