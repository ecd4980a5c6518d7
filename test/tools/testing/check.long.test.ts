/** Tests `check()` of a test cluster, with the selectors and the timing that scenarios use. */
import { once } from 'node:events'
import t from 'tap'
import { Admin } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { MemoryFolder } from '../../../storage/disk/folder.ts'
import { assertMatch, assertRejects, between } from '../../support/assertions.ts'

const cluster = await createCluster({ nodes: 3, set: { 'samsa.slow.broker.handling.enable': false } })
t.teardown(() => cluster.stop())

t.test('groups survive the loss of a coordinator and a controller', async (t) => {
  const scenario = async (topic: string) => {
    await cluster.chaos('kill', `coordinator:${topic}-classic`, { for: '500ms' })
    await cluster.chaos('pause', 'controller')
  }
  const { faults, ...result } = await cluster.check(scenario, { workload: 'groups' })
  assertMatch(t, faults.join(), /^node \d is down/)
  assertMatch(t, result, {
    records: between(1, Infinity),
    effects: /had an effect: .* 1 replica restart\.$/,
    tested: 'acks=all, 3 replicas, min.insync.replicas=2',
    warnings: [],
  })
})

t.test('reports lost records with their fault, and the error of a scenario', async (t) => {
  const scenario = async (topic: string) => {
    await cluster.chaos('isolate', `leader:${topic}/0`, { for: '6s' })
    throw new Error('no invoice')
  }
  await assertRejects(t, cluster.check(scenario, { acks: 1, partitions: 1 }), {
    cause: { message: 'no invoice' },
    message:
      /^Worst anomaly: lost, after fault 1 at .*: node \d: .*\npartition 0: .*\nThe scenario failed: no invoice\.$/,
  })
  await assertRejects(t, cluster.check(scenario, { ack: 1 }), { message: /has no option "ack"/ })
})

t.test('a function that injects no fault is inconclusive, unless it is a deliberate baseline', async (t) => {
  await assertRejects(
    t,
    cluster.check(() => {}),
    { result: 'inconclusive', message: /^The check is inconclusive. No fault was observed.\n/ },
  )
  assertMatch(t, await cluster.check(() => {}, { allowNoEffect: true }), {
    faults: [],
    warnings: ['No fault was observed.'],
  })
})

t.test('a fatal error of a node fails the check, although the function restarts that node', async (t) => {
  const scenario = async () => {
    const file = Object.getPrototypeOf(new MemoryFolder().create('journal'))
    const { write } = file
    file.write = () => {
      file.write = write
      throw new Error('planted bug')
    }
    const [{ message }] = await once(process, 'warning')
    await cluster.chaos('kill', /^Node (\d)/.exec(message)[1], { for: '100ms' })
  }
  await assertRejects(t, cluster.check(scenario), { result: 'failed', message: /^Node \d crashed: .*planted bug/ })
})

t.test("kafkaTiming sets Kafka's timeouts, unless the test sets its own", async (t) => {
  const slow = await createCluster({ kafkaTiming: true, set: { 'broker.heartbeat.interval.ms': 700 } })
  const admin = new Admin({ bootstrapServers: slow.bootstrap })
  t.teardown(() => admin.close().then(() => slow.stop()))
  const configs = await admin.describeConfigs({ type: 'broker', name: '1' })
  const values = Object.fromEntries(configs.map(({ name, value }) => [name, value]))
  assertMatch(t, values, { 'broker.session.timeout.ms': '9000', 'broker.heartbeat.interval.ms': '700' })
})
