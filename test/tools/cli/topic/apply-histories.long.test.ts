/**
 * Applies random topics files during kills, reassignments and concurrent runs. After exit code 0, kafkajs must see the
 * declared state. The seed fixes the files and the faults, but not their exact timing.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import kafkajs from 'kafkajs'
import t from 'tap'
import { alterReassignments } from '../../../../lib/client/admin/reassignments.ts'
import { openCluster } from '../../../../lib/client/api/open-cluster.ts'
import type { Cluster } from '../../../../lib/tools/testing/index.ts'
import { runCommand } from '../../../support/commands.ts'
import { createPatientCluster } from '../../../support/patient-cluster.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../../support/seed.ts'
import { until } from '../../../support/waiting.ts'

const names = ['a', 'b', 'c', 'd', 'e']
const ids = [1, 2, 3, 4]
/** The first value of each config is the one that a topic inherits. */
const configs = {
  'retention.ms': ['604800000', '-1'],
  'cleanup.policy': ['delete', 'compact'],
  'segment.ms': ['604800000', '60000'],
}
const seen = { successes: 0, failures: 0, withKill: 0, duringMove: 0, concurrent: 0 }

function randomTopics({ below, pick }: Seeded, step: number) {
  const config = () =>
    Object.fromEntries(Object.entries(configs).flatMap(([key, values]) => (below(2) ? [[key, pick(values)]] : [])))
  const topic = () =>
    below(5) === 0 ? { state: 'absent' } : { partitions: 1 + step + below(2), replicas: 2 + below(2), config: config() }
  return Object.fromEntries(names.map((name) => [name, topic()]))
}

/** Describes the topics in the format of a file. A move of a partition must keep its replica count. */
async function describeWithKafkajs(admin: kafkajs.Admin) {
  const moves = await admin.listPartitionReassignments({})
  const { topics } = await admin.fetchTopicMetadata()
  const described = Object.fromEntries(names.map((name) => [name, { state: 'absent' }]))
  for (const { name, partitions } of topics) {
    const { resources } = await admin.describeConfigs({
      resources: [{ type: kafkajs.ConfigResourceTypes.TOPIC, name }],
    })
    const own = resources[0].configEntries.filter(
      ({ configSource }) => configSource === kafkajs.ConfigSource.TOPIC_CONFIG,
    )
    const fewest = Math.min(...partitions.map(({ replicas }) => replicas.length))
    const counts = partitions.flatMap(({ partitionId, replicas }) => {
      const move = moves.topics
        .find((topic) => topic.name === name)
        ?.partitions.find(({ partition }) => partition === partitionId)
      assert.ok(move || replicas.length === fewest, 'a move has started or ended between the two requests')
      return move
        ? [move.addingReplicas, move.removingReplicas].map(({ length }) => move.replicas.length - length)
        : replicas.length
    })
    described[name] = {
      partitions: partitions.length,
      replicas: new Set(counts).size === 1 ? counts[0] : counts,
      config: Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue])),
    }
  }
  return described
}

/** Returns the first description that is complete and consistent. A node may just have died. */
function observe(brokers: string[]) {
  return until('kafkajs describes the topics', async () => {
    const admin = new kafkajs.Kafka({ brokers, logLevel: 0, retry: { retries: 0 } }).admin()
    return admin
      .connect()
      .then(() => describeWithKafkajs(admin))
      .catch(() => undefined)
      .finally(() => admin.disconnect())
  })
}

/** Moves some partitions to brokers that include `target`. Returns whether any move was accepted. */
async function startMoves(cluster: Cluster, target: number, { below }: Seeded): Promise<boolean> {
  const replicas = () => [target, ...ids.filter((id) => id !== target).slice(below(3))]
  const moves = names.filter(() => below(2) === 0).map((topic) => ({ topic, partition: 0, replicas: replicas() }))
  const client = openCluster({ bootstrapServers: cluster.bootstrap })
  const results = await alterReassignments(client, moves, 60_000).finally(() => client.close())
  return results.some(({ error }) => error === undefined)
}

async function runStep(cluster: Cluster, random: Seeded, step: number): Promise<void> {
  const topics = randomTopics(random, step)
  const [victim, kill] = [random.pick(ids), random.pick(['never', 'before', 'during', 'during'])]
  const [killMs, downMs, runs] = [random.below(80), random.below(300), 1 + random.below(3)]
  const witness = cluster.brokers[random.pick(ids.filter((id) => id !== victim)) - 1]
  const apply = async (timeout: number): Promise<string> => {
    const words = ['topic', 'apply', '-', '--prune', '-b', cluster.bootstrap, `--timeout=${timeout}`]
    const { code, stderr } = await runCommand(words, { input: JSON.stringify({ topics }) })
    const isConfirmed = code === 0 && !stderr.includes('have not confirmed')
    seen[isConfirmed ? 'successes' : 'failures']++
    if (isConfirmed) {
      const described = await observe([witness])
      assert.deepEqual(
        described,
        topics,
        JSON.stringify({ step, kill, victim, runs, timeout, stderr, topics, described }),
      )
    }
    return isConfirmed ? '' : stderr
  }
  // A move to a node that is down stays in progress until the node is back.
  if (kill === 'before') await cluster.chaos('kill', String(victim))
  if ((await startMoves(cluster, victim, random)) && kill === 'before') seen.duringMove++
  const fault = async (): Promise<void> => {
    if (kill === 'never') return
    await delay(killMs)
    await cluster.chaos('kill', String(victim))
    await delay(downMs)
    await cluster.chaos('start', String(victim))
    seen.withKill++
  }
  // A run with a very short timeout may fail or warn, but must not claim success either.
  const hasty = random.below(3) === 0 ? apply(0.02) : Promise.resolve('')
  const patient = Promise.all(Array.from({ length: runs }, () => apply(120)))
  const all = [patient, hasty, fault()]
  await Promise.allSettled(all).then(() => Promise.all(all))
  assert.equal((await patient).join(''), '')
  if (runs > 1) seen.concurrent++
}

t.test('exit code 0 means that another client sees the declared state, and one lost node fails no run', async (t) => {
  const count = rounds(10)
  for (let seed = chooseSeed(); seed < chooseSeed() + count; seed++) {
    const [random, cluster] = [
      seeded(seed),
      await createPatientCluster({ nodes: ids.length, set: { 'auto.create.topics.enable': false } }),
    ]
    let problem = ''
    try {
      for (let step = 0; step < 3; step++) await runStep(cluster, random, step)
    } catch (error) {
      problem = String(error)
    }
    await cluster.stop()
    t.equal(problem, '', `${repeatRoundCommand(seed)} ${problem}`)
  }
  if (count >= 10) t.ok(seen.withKill > 0 && seen.duringMove > 0 && seen.concurrent > 0, JSON.stringify(seen))
})
