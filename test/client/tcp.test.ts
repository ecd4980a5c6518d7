/** Tests connections to host names with two addresses. */
import { type AddressInfo, createServer } from 'node:net'
import t from 'tap'
import { connectTcp } from '../../lib/client/tcp.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../support/assertions.ts'
import { keepBusy, resolveBoth } from '../support/two-addresses.ts'

/** Resolves with undefined once connected, or with the error. */
function connectTo(port: number): Promise<Error | undefined> {
  return new Promise((resolve) => {
    const channel = connectTcp(
      { host: 'broker', port },
      {
        onConnect: () => {
          resolve(undefined)
          channel.close()
        },
        onData: () => undefined,
        onClose: resolve,
      },
    )
  })
}

t.test('a busy event loop does not abort connecting to the only reachable IP address of a host', async (t) => {
  const server = createServer((socket) => socket.resume())
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  t.teardown(() => server.close())
  resolveBoth(t, keepBusy)
  t.equal(await connectTo((server.address() as AddressInfo).port), undefined)
})

t.test('if no address is reachable, the error lists why each address failed', async (t) => {
  const port = await freePort()
  resolveBoth(t)
  assertMatch(t, (await connectTo(port))?.message, /^connect ECONNREFUSED 127\.0\.0\.1:\d+.*; connect E.* ::1:\d+/)
})
