/**
 * Damages every replica of two topics in different batches, while clients write and nodes restart. Some disk must have
 * an intact copy of each batch at all times, and all replicas must become intact without an operator.
 */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { alterConfigs } from '../../../lib/client/admin/configs.ts'
import { readStored, storedRecords } from '../../../lib/client/admin/stored-log.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { baseOffset } from '../../../lib/common/record-batch.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { Seeded } from '../../support/seed.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import { eventually, type JobDeps, patientProducer, readTopic } from '../jobs/job.ts'
import { compareReplicas } from '../jobs/replicas.ts'
import { mainTopic, type Plan, quietPlan } from '../plan.ts'
import { progressMs, stopAndWait, waitUntilWhole } from '../progress.ts'
import { damageBatch, missingFrom, recordFiles } from './stored-batches.ts'

const compactedTopic = 'keys'
const purgedKey = 'purged'
/** Longer than the backoff of the cleaner, and than `delete.retention.ms`. */
const cleanerRoundMs = 3500
const compaction = {
  'cleanup.policy': 'compact',
  'segment.ms': '500',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '1000',
}

export function corruptionPlan(plan: Plan): Plan {
  const quiet = quietPlan(plan, plan.flushes)
  return { ...quiet, configs: { ...quiet.configs, 'samsa.scrub.interval.ms': '3000' } }
}

export async function playCorruption(scene: Scene, deps: JobDeps): Promise<void> {
  const { choice, clock } = deps
  const writer = await createWriter(deps, choice.pick([2, 3]))
  const lagsBehind = choice.below(2) === 0
  if (lagsBehind) await stopFirstCleaner(deps)
  for (let round = 0, rounds = 1 + choice.below(2); round < rounds; round++) {
    await writer.write(6 + choice.below(6))
    if (choice.below(2) === 0) await restart([choice.pick(scene.cluster.nodes)], scene, deps)
    await writer.transact()
    if (lagsBehind && round === 0) await writer.purgeTombstone()
    // After a long pause, the older batches are compacted, and have moved from the journal to segment files.
    await delay(clock, choice.pick([0, 4000, 17_000]))
    await writer.write(1 + choice.below(4))
    await waitUntilWhole(scene, deps)
    await compareReplicas(deps, progressMs)
    await delay(clock, 1500)
    const logs = [await readLog(mainTopic, scene, deps), await readLog(compactedTopic, scene, deps)]
    for (const log of logs) damage(log, lagsBehind, deps)
    const activity = Promise.all([writer.write(choice.below(3)), disturb(scene, deps)])
    await awaitRepair(logs, deps)
    await activity
    await waitUntilWhole(scene, deps)
  }
  await writer.write(1)
  await compareReplicas(deps, progressMs)
  await writer.check()
  await eventually(deps, progressMs, async () => {
    const logs = scene.internals.replicationByNode().flatMap(({ store }) => store.partitions())
    return logs.find(({ topicId }) => topicId.includes('~'))?.topicId.concat(' stays in quarantine')
  })
}

/** Stops the compaction of the first replica, so that it keeps the tombstones that the other replicas purge. */
async function stopFirstCleaner(deps: JobDeps): Promise<void> {
  const replicas = () => deps.imageOf(1)?.topicsByName.get(compactedTopic)?.partitions[0].replicas
  await eventually(deps, progressMs, async () => (replicas() === undefined ? 'node 1 lacks the topic' : undefined))
  const [client, broker] = [deps.newClient(), { type: 'broker', name: String(replicas()[0]) } as const]
  await alterConfigs(client, broker, [{ name: 'log.cleaner.backoff.ms', value: '3600000' }], progressMs)
  client.close()
}

async function createWriter(deps: JobDeps, replicationFactor: number) {
  const { choice, clock, newClient } = deps
  const floor = (count: number) => ({ 'min.insync.replicas': String(count) })
  const topics = [
    { name: mainTopic, configs: floor(2) },
    { name: compactedTopic, configs: { ...compaction, ...floor(replicationFactor - 1) } },
  ].map((topic) => ({ ...topic, partitions: 1, replicationFactor }))
  throwError(await createTopics(newClient(), topics, progressMs))
  const producer = patientProducer(newClient())
  const committed: string[] = []
  const latest = new Map<string, string>()
  let count = 0
  const record = (key: string | null, value: string | null) => ({
    partition: 0,
    key: key === null ? null : Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  })
  const put = async (key: string, value: string | null): Promise<void> => {
    await producer.send(compactedTopic, record(key, value))
    if (value === null) latest.delete(key)
    else latest.set(key, value)
  }
  return {
    async write(batches: number): Promise<void> {
      for (let left = batches; left > 0; left--) {
        const values = Array.from({ length: 1 + choice.below(3) }, () => `value ${count++}`)
        await Promise.all(values.map((value) => producer.send(mainTopic, record(null, value))))
        committed.push(...values)
        await put(`lasting ${count}`, 'value')
        await put(`changing ${choice.below(3)}`, choice.pick([null, `value ${count}`]))
        await delay(clock, choice.below(300))
      }
    },
    /** Writes a tombstone, and waits for the two rounds of compaction that remove it. */
    async purgeTombstone(): Promise<void> {
      await delay(clock, cleanerRoundMs)
      await put(purgedKey, null)
      for (const round of [1, 2, 3]) {
        await put(`lasting in round ${round}`, 'value')
        await delay(clock, cleanerRoundMs)
      }
    },
    async transact(): Promise<void> {
      const client = newClient()
      const transactions = new TransactionalProducer(client, 'billing', 900_000, { deliveryTimeoutMs: progressMs })
      for (let left = choice.below(4); left > 0; left--) {
        const [value, outcome] = [`value ${count++}`, choice.pick(['commit', 'abort'] as const)]
        await (await transactions.begin()).send(mainTopic, record(null, value))
        await transactions[outcome]()
        if (outcome === 'commit') committed.push(value)
      }
      client.close()
    },
    async check(): Promise<void> {
      const read = async (topic: string) => (await readTopic(newClient(), topic, 'readCommitted')).records
      const values = (await read(mainTopic)).map(({ value }) => String(value))
      if (values.join() !== committed.join()) deps.fail(`read ${values.join()} instead of ${committed.join()}`)
      const table = new Map((await read(compactedTopic)).map(({ key, value }) => [String(key), value?.toString()]))
      for (const key of new Set([...table.keys(), ...latest.keys()]))
        if (table.get(key) !== latest.get(key)) deps.fail(`"${key}" is ${table.get(key)} instead of ${latest.get(key)}`)
    },
  }
}

type Log = Awaited<ReturnType<typeof readLog>>

/** Returns the replicas and batches of a topic. Compaction never changes the `lasting` batches. */
async function readLog(topic: string, { cluster }: Scene, { imageOf, newClient }: JobDeps) {
  const { topicId, partitions } = imageOf(1).topicsByName.get(topic)
  const nodes = partitions[0].replicas.map((id) => cluster.nodes[id - 1])
  const client = newClient()
  const stored = await readStored(client, { nodeId: nodes[0].id, topic, partition: 0 }, -1, progressMs)
  client.close()
  const batches = stored.batches.map((batch) => Buffer.from(batch))
  const lasting: Buffer[] = []
  let tombstone: Buffer | undefined
  for (const batch of batches) {
    const key = topic === mainTopic ? undefined : String((await storedRecords(batch, topic, 0))[0]?.key)
    if (key === undefined || key.startsWith('lasting')) lasting.push(batch)
    if (key === purgedKey) tombstone = batch
  }
  return { topic, topicId, nodes, batches, lasting, tombstone }
}

function damage(
  { topic, nodes, batches, lasting, tombstone }: Log,
  lagsBehind: boolean,
  { choice, trace }: JobDeps,
): void {
  // A batch that the other replicas have purged may require a complete copy, so they must be sound.
  const needsCopy = topic === compactedTopic && lagsBehind
  const extents = ['bit', 'all bytes'] as const
  let unharmed = needsCopy ? batches : lasting
  if (topic === mainTopic && choice.below(3) === 0) unharmed = truncateFile(choice.pick(nodes), batches, choice)
  const victims = needsCopy ? [nodes[0]] : nodes
  for (const { id, machine } of [...victims, ...victims.filter(() => choice.below(2) === 0)]) {
    const [batch, extent] = [unharmed.includes(tombstone) ? tombstone : choice.pick(unharmed), choice.pick(extents)]
    unharmed = unharmed.filter((other) => other !== batch)
    trace(`DAMAGE: ${extent} of offset ${baseOffset(batch)} of ${topic} on node ${id}`)
    damageBatch(machine.disk, batch, extent, choice)
  }
}

/** Cuts off a segment file, provided that enough other batches are left to damage. Returns those batches. */
function truncateFile({ machine: { disk } }: SimulatedNode, batches: readonly Buffer[], choice: Seeded) {
  for (const [name, bytes] of recordFiles(disk)) {
    if (!name.includes(`segments/${mainTopic}-`) || bytes.length === 0) continue
    const length = choice.below(bytes.length)
    const others = batches.filter((batch) => !bytes.includes(batch) || bytes.indexOf(batch) + batch.length <= length)
    if (others.length < 6) continue
    disk.files.open(name).truncate(length)
    disk.cutFiles.add(disk.files.open(name))
    return others
  }
  return batches
}

/** Restarts any number of nodes: before the damage is found, or at a step of a repair. */
async function disturb(scene: Scene, deps: JobDeps): Promise<void> {
  const { choice, clock } = deps
  const { cluster, steps, later } = scene
  let isOver = false
  if (choice.below(2) === 0)
    steps.watch(({ name, node }) => {
      if (isOver || !/repair|corrupt/.test(name) || choice.below(3) > 0) return isOver
      later(choice.below(20), () => cluster.kill(node))
      later(100 + choice.below(2000), () => cluster.start(node))
      return true
    })
  await delay(clock, choice.pick([0, 0, choice.below(4000)]))
  await restart(choice.pick([[], cluster.nodes, cluster.nodes.filter(() => choice.below(2) === 0)]), scene, deps)
  await delay(clock, 5000)
  isOver = true
  await delay(clock, 100)
}

async function restart(nodes: readonly SimulatedNode[], scene: Scene, deps: JobDeps): Promise<void> {
  const { choice, clock } = deps
  if (choice.below(3) === 0) await Promise.all(nodes.map((node) => stopAndWait(node, scene, deps)))
  else for (const node of nodes) scene.cluster.kill(node)
  for (const node of nodes) {
    await delay(clock, choice.pick([10, 500]))
    scene.cluster.start(node)
  }
}

/** Watches only the disks, because a request to verify a log would find the damage in place of the scrubber. */
function awaitRepair(logs: readonly Log[], deps: JobDeps): Promise<void> {
  return eventually(deps, progressMs, async () => {
    const problems = logs.flatMap(({ topic, topicId, nodes, lasting }) => {
      const missing = nodes.map(({ machine }) => missingFrom(machine.disk, lasting))
      const lost = lasting.find((batch) => missing.every((batches) => batches.includes(batch)))
      if (lost !== undefined) deps.fail(`the last intact copy of offset ${baseOffset(lost)} of ${topic} was deleted`)
      const files = nodes.flatMap(({ machine }) => [...recordFiles(machine.disk).values()])
      if (topic === mainTopic && files.some((bytes) => bytes.includes(`${topicId}~`)))
        deps.fail(`a replica of ${topic} has quarantined records, instead of replacing only the damaged batches`)
      return missing.flatMap(([batch], at) =>
        batch === undefined ? [] : `offset ${baseOffset(batch)} of ${topic} is not repaired on node ${nodes[at].id}`,
      )
    })
    return problems[0]
  })
}
