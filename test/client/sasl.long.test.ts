/** Tests SASL authentication against a real node. */
import t from 'tap'
import { scramCredentials } from '../../lib/client/admin/users.ts'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import type { Connect } from '../../lib/client/deps.ts'
import { testNode } from '../node/server/node.ts'
import { assertRejects } from '../support/assertions.ts'
import { pacedClock } from '../support/clock.ts'

t.test('the client re-authenticates on the same connection, and does not retry a wrong password', async (t) => {
  const credentials = scramCredentials({ name: 'app', password: 'secret', salt: Buffer.alloc(16, 1) })
  const clock = pacedClock()
  const node = await testNode(
    t,
    {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'connections.max.reauth.ms': '1000',
      'samsa.initial.security': JSON.stringify(
        credentials.map((credential) => ({ type: 'scramCredential', ...credential })),
      ),
    },
    { clock },
  )
  const bootstrap = [{ host: '127.0.0.1', port: node.port }]
  const clusterOf = (password: string) => {
    const deps = clientDeps({ sasl: { mechanism: 'SCRAM-SHA-256', username: 'app', password } })
    let connections = 0
    const connect: Connect = (address, listener) => {
      connections++
      return deps.connect(address, listener)
    }
    const cluster = new Cluster({ bootstrap }, { ...deps, connect, clock })
    t.teardown(() => cluster.close())
    return { cluster, connections: () => connections }
  }

  const { cluster, connections } = clusterOf('secret')
  const until = clock.monotonic() + 2200
  while (clock.monotonic() < until)
    // Send requests concurrently, so that some must wait for the re-authentication.
    await Promise.all([cluster.metadata([]), cluster.metadata([]), cluster.metadata([])])
  t.equal(connections(), 1)

  const wrong = clusterOf('Secret')
  await assertRejects(t, wrong.cluster.metadata([]), { code: 'SASL_AUTHENTICATION_FAILED', retriable: false })
  t.equal(wrong.connections(), 1)
})
