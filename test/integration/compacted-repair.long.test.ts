/** A zeroed disk block in a compacted topic is repaired in place, while every replica stays in sync. */
import t, { type Test } from 'tap'
import { Admin, Producer } from '../../lib/client/index.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { range } from '../support/range.ts'
import { until } from '../support/waiting.ts'
import { zeroBlock } from './damage-segment.ts'

const limitMs = 120_000
const valueOf = (index: number): string => `<value ${index}>`.padEnd(1000, '.')

/** Starts three nodes, and fills a topic until every replica has compacted it. */
async function compactedTopic(t: Test, replicationFactor: number) {
  const set = { 'samsa.tail.cache.bytes': '0', 'log.cleaner.backoff.ms': '300', 'samsa.scrub.bytes.per.second': '0' }
  const cluster = await startCluster({ set })
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
  t.teardown(() => Promise.all([admin.close(), producer.close()]).then(() => cluster.end()))
  const run = (words: string) => runCommand([...words.split(' '), '--bootstrap', bootstrapServers])
  const configs = {
    'cleanup.policy': 'compact',
    'segment.ms': '500',
    'min.cleanable.dirty.ratio': '0.001',
    'min.insync.replicas': '2',
  }
  await admin.createTopic('table', { partitions: 1, replicationFactor, configs })
  const put = (key: string, value: string, timestamp = Date.now()) =>
    producer.send('table', [{ key, value, timestamp }])
  await put('twice', 'outdated')
  for (const index of range(60)) await put(`key ${index}`, valueOf(index))
  await put('twice', 'new')
  await put('last', 'value', Date.now() + 1000)
  const { replicas } = (await admin.describeTopic('table')).partitions[0]
  const nodes = replicas.map((id) => cluster.node(id))
  for (const { id } of nodes) {
    const isCompacted = async () => {
      const { stdout } = await run(`storage dump table/0 --records --node ${id}`)
      return stdout.includes('twice') && !stdout.includes('outdated')
    }
    await until(`node ${id} has compacted its log`, isCompacted, limitMs)
  }
  return {
    nodes,
    /** Waits for the repairs, and returns the values of the topic and the nodes that copied a whole log. */
    async repaired() {
      await until('all replicas are intact', async () => (await run('storage verify table')).code === 0, limitMs)
      const { stdout } = await run('consume table --from beginning --exit-at-end')
      const copied = nodes.filter((node) => node.log.includes('copying a corrupt log')).map(({ id }) => id)
      return { values: stdout.trimEnd().split('\n'), copied }
    },
  }
}

const expected = { values: [...range(60).map(valueOf), 'new', 'value'], copied: [] }

t.test('one of two replicas is repaired from the other one, although both are needed for writes', async (t) => {
  const { nodes, repaired } = await compactedTopic(t, 2)
  t.ok(zeroBlock(nodes[1].dataDir, '<value 30>'))
  t.strictSame(await repaired(), expected)
})

t.test('three replicas that have each lost another block repair each other', async (t) => {
  const { nodes, repaired } = await compactedTopic(t, 3)
  for (const [i, { dataDir }] of nodes.entries()) t.ok(zeroBlock(dataDir, `<value ${10 + 20 * i}>`))
  t.strictSame(await repaired(), expected)
})
