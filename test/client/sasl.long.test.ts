/** Tests SASL authentication against a real node. */
import t from 'tap'
import { scramCredentials } from '../../lib/client/admin/users.ts'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import type { Connect } from '../../lib/client/deps.ts'
import { assertRejects } from '../support/assertions.ts'
import { startNodeProcess } from '../support/node-process.ts'

t.test('the client re-authenticates on the same connection, and does not retry a wrong password', async (t) => {
  const credentials = scramCredentials({ name: 'app', password: 'secret', salt: Buffer.alloc(16, 1) })
  const node = await startNodeProcess({
    set: {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'connections.max.reauth.ms': '1000',
      'samsa.initial.security': JSON.stringify(
        credentials.map((credential) => ({ type: 'scramCredential', ...credential })),
      ),
    },
  })
  t.teardown(() => node.stop())
  const bootstrap = [{ host: '127.0.0.1', port: node.port }]
  const clusterOf = (password: string) => {
    const deps = clientDeps({ sasl: { mechanism: 'SCRAM-SHA-256', username: 'app', password } })
    let connections = 0
    const connect: Connect = (address, listener) => {
      connections++
      return deps.connect(address, listener)
    }
    const cluster = new Cluster({ bootstrap }, { ...deps, connect })
    t.teardown(() => cluster.close())
    return { cluster, connections: () => connections }
  }

  const { cluster, connections } = clusterOf('secret')
  const until = performance.now() + 2200
  while (performance.now() < until)
    // Send requests concurrently, so that some must wait for the re-authentication.
    await Promise.all([cluster.metadata([]), cluster.metadata([]), cluster.metadata([])])
  t.equal(connections(), 1)

  const wrong = clusterOf('Secret')
  await assertRejects(t, wrong.cluster.metadata([]), { code: 'SASL_AUTHENTICATION_FAILED', retriable: false })
  t.equal(wrong.connections(), 1)
})
