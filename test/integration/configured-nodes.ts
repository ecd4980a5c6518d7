/** Nodes that run as processes from config files, for tests of backups and data directories. */
import { cp } from 'node:fs/promises'
import { Admin } from '../../lib/client/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { stdoutOf } from '../support/children.ts'
import { patientDetectors } from '../support/failure-detectors.ts'
import { ClusterNode } from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

export const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, index) => String(from + index))
export const address = ({ peerPort }) => `127.0.0.1:${peerPort}`
export const listedVoters = (nodes) => ({
  'controller.quorum.voters': nodes.map((node) => `${node.id}@${address(node)}`).join(),
})

/**
 * Creates nodes that run from config files, as in docs/operate/clusters.md. `settingsOf` adds the settings for quorum
 * discovery.
 */
export async function createNodes(t, roles, settingsOf) {
  const folder = await temporaryFolder()
  const all = []
  t.teardown(async () => {
    await Promise.all(all.map((node) => node.kill()))
    await removeFolder(folder)
  })
  const add = async (role) => {
    const ports = { port: await freePort(), peerPort: await freePort() }
    all.push(new ClusterNode(all.length + 1, role, ports, folder, {}))
    return all.at(-1)
  }
  const nodes = []
  for (const role of roles) nodes.push(await add(role))
  const configure = (node, changes = {}, initialVoters = undefined) =>
    node.configure(
      {
        'node.id': node.id,
        'process.roles': node.roles,
        listeners: `${node.roles.includes('broker') ? `PLAINTEXT://127.0.0.1:${node.port},` : ''}CONTROLLER://${address(node)}`,
        'controller.listener.names': 'CONTROLLER',
        'log.dirs': node.dataDir,
        ...patientDetectors,
        ...settingsOf(nodes),
        ...changes,
      },
      initialVoters,
    )
  for (const node of nodes) await configure(node)
  const samsa = async (args, input) => {
    const bootstrap = nodes.filter((node) => node.running && node.roles.includes('broker'))
    const ports = bootstrap.map(({ port }) => `127.0.0.1:${port}`).join()
    return stdoutOf(args.join(' '), await runCommand([...args, '--bootstrap', ports, '--timeout', '60'], { input }))
  }
  return {
    folder,
    nodes,
    add,
    configure,
    samsa,
    produce: (from, to) => samsa(['produce', 'orders'], numbers(from, to).join('\n')),
    consume: async (topic = 'orders') => (await samsa(['consume', topic, '--exit-at-end'])).trim().split('\n'),
    inSync: (count) =>
      until(`${count} replicas are in sync`, async () => {
        const { topics } = await nodes.find((node) => node.running && node.roles.includes('broker')).metadata()
        return topics.find(({ name }) => name === 'orders')?.partitions[0].isrNodes.length === count
      }),
  }
}

export const startAll = (nodes) => Promise.all(nodes.map((node) => node.start()))
export const offline = async (...args) => JSON.parse((await runCommand([...args, '--json'])).stdout)

/** Waits until the node has logged `text`. The timeout error includes the log, because teardown deletes the node. */
export async function logged(node, text) {
  await until(`node ${node.id} logs "${text}"`, () => node.log.includes(text)).catch((error) => {
    throw new Error(`${error.message}\n${node.log}`, { cause: error })
  })
}

export async function restore(node, backup) {
  await node.wipe()
  await cp(backup, node.dataDir, { recursive: true })
}

export async function threeNodes(t, settingsOf = listedVoters, beforeStart = async () => undefined) {
  const roles = Array(3).fill('broker,controller')
  const cluster = await createNodes(t, roles, (nodes) => ({ 'min.insync.replicas': 2, ...settingsOf(nodes) }))
  await beforeStart(cluster)
  await startAll(cluster.nodes)
  // One node leads both the quorum and the partition, so the other two have no requests for each other.
  const { leaderId } = JSON.parse(await cluster.samsa(['quorum', 'describe', '--json']))
  const leader = cluster.nodes.find(({ id }) => id === leaderId)
  const followers = cluster.nodes.filter((node) => node !== leader)
  const admin = new Admin({ bootstrapServers: `127.0.0.1:${leader.port}` })
  await admin.createTopic('orders', { assignments: [[leader, ...followers].map(({ id }) => id)] })
  await admin.close()
  await cluster.inSync(3)
  await cluster.produce(1, 10)
  return { ...cluster, leader, followers }
}
