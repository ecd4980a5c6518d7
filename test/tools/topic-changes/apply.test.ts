/** Tests that a topics file can be applied by several processes at the same time. */
import t from 'tap'
import { executePlan, planFor } from '../../../lib/tools/topic-changes/apply.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { parseTopics } from '../../../lib/tools/topics-file/parse.ts'
import { queryNodes } from '../../../lib/tools/local-cluster/node-client.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { start } from '../backup/support.ts'

const timeoutMs = 30_000
const declare = (topics: object) =>
  parseTopics(JSON.stringify({ topics })).topics.map((topic) => ({ ...topic, where: 'file' }))

t.test('a step succeeds if another process has made the same change since it was planned', async (t) => {
  const running = await createPatientCluster({ topics: { grown: { partitions: 1 }, old: {} } })
  t.teardown(() => running.stop())
  const [host, port] = running.bootstrap.split(':')
  await queryNodes([{ host, port: Number(port) }], timeoutMs, async (cluster) => {
    const plan = (topics: object) => planFor(cluster, declare(topics), {}, timeoutMs)
    const execute = async (topics: object, planned: Awaited<ReturnType<typeof plan>>) =>
      (await executePlan(cluster, declare(topics), planned, timeoutMs, false)).map(({ failure }) => failure.message)
    const theirs = { same: { partitions: 2 }, smaller: { partitions: 1 }, larger: { partitions: 3 } }
    const shared = { grown: { partitions: 2 }, old: { state: 'absent' } }
    const ours = { ...shared, same: { partitions: 2 }, smaller: { partitions: 2 }, larger: { partitions: 2 } }
    const outdated = await plan(ours)
    t.strictSame(await execute({ ...shared, ...theirs }, await plan({ ...shared, ...theirs })), [])
    const failures = await execute(ours, outdated)
    t.equal(failures.length, 1)
    t.ok(/^file: topic "larger" has 3 partitions/.test(failures[0]), failures[0])
    t.strictSame((await plan(ours)).steps, [])
  })
})

t.test('a run that finds nothing to change warns of a broker that does not have the topic', async (t) => {
  const running = await createPatientCluster({ nodes: 3, topics: { orders: {} } })
  // An empty cluster plays the broker that is behind.
  const { client: behind } = await start(t)
  const cluster = openCluster({ bootstrapServers: running.bootstrap })
  t.teardown(() => (cluster.close(), running.stop()))
  const [declared, warnings] = [declare({ orders: {} }), []]
  const plan = await planFor(cluster, declared, { warn: (text) => warnings.push(text) }, timeoutMs)
  t.strictSame(plan.steps, [])
  const connect = cluster.broker.bind(cluster)
  cluster.broker = (id) => (id === 3 ? behind.anyBroker() : connect(id))
  t.strictSame(await executePlan(cluster, declared, plan, 500, false), [])
  t.strictSame(warnings, ['Some brokers have not confirmed the topics in time, and may not enforce the changes yet.'])
})
