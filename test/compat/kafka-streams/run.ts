/**
 * `npm run test:kafka-streams`: runs an exactly-once Kafka Streams application with `group.protocol=streams` on three
 * nodes, while instances join, leave and are killed, and while the coordinator is killed. It needs a JDK and Maven.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { installKafka } from '../../bench/apache-kafka.ts'
import { runChild, startChild, stdoutOf } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'

const limitMs = 300_000
const libs = await installKafka(['kafka_2.13', 'kafka-tools', 'kafka-streams'])
assert(libs !== undefined, 'Install Java 17 or newer, and Maven.')
const folder = await temporaryFolder()
const jvm = ['-XX:TieredStopAtLevel=1', '-cp', `${folder}:${libs}/*`]
const output = async (command: string, args: string[]) => stdoutOf(args.join(' '), await runChild(command, args))
await output('javac', ['-proc:none', ...jvm.slice(1), '-d', folder, 'test/compat/migration/Digits.java'])
const cluster = await startCluster({
  set: {
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
    'group.streams.num.standby.replicas': '1',
    'group.streams.session.timeout.ms': '15000',
    'group.streams.heartbeat.interval.ms': '1000',
  },
})
const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
const samsa = (words: string) =>
  output(process.execPath, [program, ...words.split(' '), '--bootstrap', bootstrapServers])
const tool = (words: string) =>
  output('java', [
    ...jvm,
    'org.apache.kafka.tools.streams.StreamsGroupCommand',
    '--bootstrap-server',
    bootstrapServers,
    ...words.split(' '),
  ])
const instances = []
let [rounds, isWriting] = [0, true]

async function startInstance(): Promise<void> {
  const configs = {
    'bootstrap.servers': bootstrapServers,
    'group.protocol': 'streams',
    'num.stream.threads': 2,
    'statestore.cache.max.bytes': 0,
    'state.dir': join(folder, `state-${instances.length}`),
    'application.server': `127.0.0.1:${instances.length + 1}`,
  }
  instances.push(await startChild('java', [...jvm, 'Digits', ...Object.entries(configs).map((pair) => pair.join('='))]))
}

/** Waits until the running instances share the tasks, and have counted more records. */
async function settled(step: string): Promise<void> {
  const running = instances.filter((instance) => instance.ending() === undefined)
  const isStable = async () => {
    const group = await admin.describeGroup('digits').catch(() => undefined)
    return group?.type === 'streams' && group.state === 'Stable' && group.members.length === 2 * running.length
  }
  await until(`the group is stable after: ${step}`, isStable, limitMs)
  const printed = () => running.reduce((sum, instance) => sum + instance.stdout().length, 0)
  const before = printed()
  await until(`records are counted after: ${step}`, () => printed() > before + 5000, limitMs)
  console.log(`ok ${step}`)
}

async function write(): Promise<void> {
  while (isWriting) {
    await producer.send(
      'events',
      range(10).map((digit) => ({ key: `${rounds}-${digit}`, value: String(digit) })),
    )
    rounds++
    await sleep(100)
  }
}

async function disturb(): Promise<void> {
  for (const step of ['an instance starts', 'a second instance joins']) await startInstance().then(() => settled(step))
  const coordinator = cluster.node((await admin.describeGroup('digits')).coordinator)
  await Promise.all([startInstance(), coordinator.kill()])
  await settled('the coordinator is killed while a third instance starts')
  await coordinator.start()
  instances[0].process.kill('SIGKILL')
  await instances[0].ended
  await settled('an instance is killed')
  assert.match(await tool('--describe --group digits --members'), /ACTIVE: .*STANDBY: 1:/)
  instances[1].process.stdin.end()
  assert.equal((await instances[1].ended).code, 0)
  await settled('an instance leaves')
}

async function checkCounts(): Promise<void> {
  const read = async () => {
    const lines = (await samsa('consume counts --exit-at-end --json')).trim().split('\n')
    return lines.length >= 10 * rounds && lines.map((line) => JSON.parse(line))
  }
  await until('all events are counted', read, limitMs)
  assert.match(await tool('--list --state'), /^digits +Stable/m)
  instances[2].process.stdin.end()
  await until('the group is empty', async () => (await admin.describeGroup('digits')).state === 'Empty', limitMs)
  const records = await read()
  for (const digit of range(10))
    assert.deepEqual(
      records.filter(({ key }) => Number(key) === digit).map(({ value }) => Number(value)),
      range(rounds).map((index) => index + 1),
    )
  console.log(`ok each of ${10 * rounds} events is counted once`)
}

async function administer(): Promise<void> {
  await tool('--reset-offsets --group digits --input-topic events --to-earliest --execute')
  const offsets = (await admin.listGroupOffsets('digits')).filter(({ topic }) => topic === 'events')
  assert.deepEqual(
    offsets.map(({ nextOffset }) => nextOffset),
    [0, 0, 0, 0],
  )
  await tool('--delete --group digits --delete-all-internal-topics')
  assert.deepEqual(await admin.listGroups(), [])
  assert.doesNotMatch(await samsa('topic list'), /digits-/)
  console.log('ok kafka-streams-groups lists, describes, resets and deletes')
}

try {
  for (const topic of ['events', 'counts']) await admin.createTopic(topic, { partitions: 4 })
  await Promise.all([write(), disturb().finally(() => (isWriting = false))])
  await checkCounts()
  await administer()
} catch (error) {
  for (const instance of instances) console.error(instance.stderr().slice(-3000))
  throw error
} finally {
  for (const instance of instances) instance.process.kill('SIGKILL')
  await Promise.all([admin.close(), producer.close()])
  await cluster.end()
  await removeFolder(folder)
}
