/** Tests that every kind of cluster keeps its ports while its nodes are down. */
import t from 'tap'
import { writeState } from '../../../lib/tools/local-cluster/cluster-state.ts'
import { highestFree, isPortOfCluster, portsOf } from '../../../lib/tools/local-cluster/port-reservations.ts'
import { findFreePorts, freePort, PortSearch } from '../../../lib/tools/local-cluster/port-search.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { stdoutOf } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { removeFolder, samsa, temporaryFolder } from '../../support/node-process.ts'

/** Each function starts a cluster, takes its node down, and returns its ports. */
const clusters = {
  async 'samsa up'(t) {
    const dir = await temporaryFolder()
    t.teardown(() => removeFolder(dir))
    const run = async (command) => stdoutOf(command, await samsa([...command.split(' '), '--dir', dir]))
    const { nodes } = JSON.parse(await run('up --nodes 1 --port 0 --json'))
    await run('down')
    return portsOf(nodes)
  },
  async 'samsa/testing'(t) {
    const cluster = await createCluster()
    t.teardown(() => cluster.stop())
    await cluster.chaos('kill', 1)
    return [cluster.bootstrap, cluster.schemaRegistryUrl].map((address) => Number(address.split(':').at(-1)))
  },
  async 'the processes of a test'(t) {
    const cluster = await startCluster({ roles: ['broker,controller'] })
    t.teardown(() => cluster.end())
    await cluster.node(1).kill()
    return portsOf(cluster.nodes)
  },
}

for (const [name, start] of Object.entries(clusters))
  t.test(`no search returns a port of a node that is down: ${name}`, async (t) => {
    const ports = await start(t)
    for (let count = 0; count < 100; count++) await freePort()
    for (const port of ports) {
      t.not(await findFreePorts(port, 1), port)
      t.not(await new PortSearch().takeNear(port), port)
    }
  })

t.test('the reservations of a cluster end when its directory is deleted', async (t) => {
  const dir = await temporaryFolder()
  const nodes = [{ port: await freePort(), peerPort: await freePort() }]
  const reserved = () => Promise.all(portsOf(nodes).map(isPortOfCluster))
  await writeState({ dir, nodes })
  t.strictSame(await reserved(), [true, true])
  await removeFolder(dir)
  t.strictSame(await reserved(), [false, false])
})

t.test('a cluster at the end of the range gets ports that can be reserved', async (t) => {
  const port = await new PortSearch().takeNear(highestFree + 500)
  t.ok(port <= highestFree, `port ${port}`)
})
