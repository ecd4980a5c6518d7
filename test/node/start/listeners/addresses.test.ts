/** The address and port of the peer listener. */
import { hostname } from 'node:os'
import t from 'tap'
import { formatAddress } from '../../../../lib/common/address.ts'
import { configOf, listenersOf } from '../../../../lib/config/resolve.ts'
import { peerEndpoint } from '../../../../lib/node/start/listeners/addresses.ts'
import { assertThrows } from '../../../support/assertions.ts'

function announced(entries: Parameters<typeof configOf>[0]): string {
  const config = configOf(entries)
  const [listener] = listenersOf(config).peer
  return formatAddress(peerEndpoint(config, listener, listener.port || 5555))
}

t.test('a controller advertises the address that the other nodes use to reach it', async (t) => {
  const cases = [
    // The peer listener, controller.quorum.voters, advertised.listeners, and the expected address.
    [':9093', '1@pod-1.svc:9093,2@pod-2.svc:9093', '', 'pod-1.svc:9093'],
    ['0.0.0.0:9093', '1@192.0.2.1:19093,2@192.0.2.2:19093', '', '192.0.2.1:19093'],
    [':9093', '1@localhost:9093,2@localhost:9193', '', 'localhost:9093'],
    ['10.0.0.1:9093', '1@pod-1.svc:9093', '', 'pod-1.svc:9093'],
    [':9093', '1@pod-1.svc:9093', 'CONTROLLER://explicit:9094', 'explicit:9094'],
    ['10.0.0.7:9093', '1@10.0.0.1:9093,2@10.0.0.2:9093', '', '10.0.0.7:9093'],
    ['10.0.0.1:9094', '1@pod-1.svc:9093', '', '10.0.0.1:9094'],
    [':9093', '1@localhost:9093', 'PLAINTEXT://kafka:9092', 'kafka:9093'],
    [':9093', '1@0.0.0.0:9093', 'PLAINTEXT://localhost:9092', `${hostname()}:9093`],
    [':9093', '2@pod-2.svc:9093', 'PLAINTEXT://pod-1.svc:9092', 'pod-1.svc:9093'],
    [':0', '1@pod-1.svc:9093', '', `${hostname()}:5555`],
  ]
  for (const [peer, voters, advertised, expected] of cases) {
    const listeners = `PLAINTEXT://:9092,CONTROLLER://${peer}`
    const entries = { listeners, 'controller.quorum.voters': voters, 'advertised.listeners': advertised }
    t.equal(announced(entries), expected, JSON.stringify(entries))
  }
})

t.test('samsa.peer.port fixes the port of a dedicated broker without a peer listener', async (t) => {
  const broker = {
    'process.roles': 'broker',
    'controller.quorum.voters': '9@controller:9093',
    listeners: 'PLAINTEXT://:9092',
    'advertised.listeners': 'PLAINTEXT://broker:9092',
  }
  t.equal(announced(broker), 'broker:5555')
  t.equal(announced({ ...broker, 'samsa.peer.port': '9094' }), 'broker:9094')
  assertThrows(
    t,
    () => configOf({ ...broker, 'samsa.peer.port': '9094', listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093' }),
    {
      problems: ['samsa.peer.port (9094) differs from the port of the peer listener in listeners; remove one'],
    },
  )
})
