/** Tests the problems that `samsa status --bootstrap` reports. */
import t from 'tap'
import { clientDeps } from '../../../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../../../lib/client/cluster.ts'
import { describeStore } from '../../../../lib/protocol/schemas/10009-describe-store.ts'
import { describeLogDirs } from '../../../../lib/protocol/schemas/35-describe-log-dirs.ts'
import { viewRemoteCluster } from '../../../../lib/tools/cli/status/remote-status.ts'
import { testNode } from '../../../node/server/node.ts'
import { once } from 'node:events'
import { createServer } from 'node:net'

t.test('gives advice for a full disk', async (t) => {
  const full = { errorCode: 0, results: [{ errorCode: 0, logDir: 'data', topics: [], usableBytes: 0 }] }
  const wrapApi = (api) => (api.schema === describeLogDirs ? { ...api, handle: () => full } : api)
  const { port } = await testNode(t, {}, { wrapApi })
  const cluster = new Cluster({ bootstrap: [{ host: '127.0.0.1', port }] }, clientDeps())
  t.teardown(() => cluster.close())
  const { problems } = await viewRemoteCluster(cluster, 10_000)
  t.strictSame(problems, ['The disk of node 1 is full. Free some space, and the node will resume.'])
})

t.test('advises putting missing segment files back', async (t) => {
  const store = { errorCode: 0, format: 4, missingFiles: 2, firstMissingFile: 'orders-0.1/0.1.log' }
  const wrapApi = (api) => (api.schema === describeStore ? { ...api, handle: () => store } : api)
  const { port } = await testNode(t, {}, { wrapApi })
  const cluster = new Cluster({ bootstrap: [{ host: '127.0.0.1', port }] }, clientDeps())
  t.teardown(() => cluster.close())
  t.strictSame((await viewRemoteCluster(cluster, 10_000)).problems, [
    'Node 1 has 2 segment files that are missing or too short, such as segments/orders-0.1/0.1.log. Put the files back and restart the node, before you delete any records.',
  ])
})

t.test('reports an advertised address that it cannot reach, without a warning that fails health checks', async (t) => {
  const { port } = await testNode(t)
  const deps = clientDeps()
  const closed = createServer((socket) => socket.destroy())
  await once(closed.listen(0, '127.0.0.1'), 'listening')
  const connect = ({ host }, listener) =>
    deps.connect({ host: '127.0.0.1', port: host === 'mapped' ? port : closed.address().port }, listener)
  const cluster = new Cluster({ bootstrap: [{ host: 'mapped', port }] }, { ...deps, connect })
  t.teardown(() => (cluster.close(), closed.close()))
  const { unreachableAddresses, warnings } = await viewRemoteCluster(cluster, 60_000)
  t.strictSame([unreachableAddresses, warnings], [[{ id: 1, address: `127.0.0.1:${port}` }], []])
})
