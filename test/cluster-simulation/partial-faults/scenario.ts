/** Runs one case with the default timeouts, and checks the limits that the manual promises for it. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { collectHealth } from '../../../lib/client/admin/health.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { healthProblems } from '../../../lib/common/health/problems.ts'
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import { longestGap, type Write, Writer } from '../../support/steady-writer.ts'
import { clientPort, random, type SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import type { Plan } from '../plan.ts'
import { eventually, type JobDeps, readTopic } from '../jobs/job.ts'
import { whyNotWhole } from '../progress.ts'
import { limitOf, type PartialCase, type PartialFault, replicasOf, requestTimeoutOf } from './cases.ts'
import { watchEndOffsets } from './end-offsets.ts'
import { inject } from './faults.ts'
import { bootstrapProblem } from './new-clients.ts'
import { addDistance, makeNoise } from './noise.ts'
import { type Change, isEnough, Observer } from './observer.ts'
import { Workload } from './workload.ts'
import { factsOf } from '../../support/health-facts.ts'

/** The probation, the time to reconnect and restart, and the time to copy. */
const recoveryMs: Millis = 12_000
/** One history in this many holds its fault for ten minutes. */
const longEvery = 101

/** The time after which a node closes a silent connection to a peer, less the interval of its messages. */
const keepAliveMs: Millis = 4500

/** The parts of a running history. */
interface Stage {
  readonly partial: PartialCase
  readonly plan: Plan
  readonly scene: Scene
  readonly deps: JobDeps
  readonly observer: Observer
  readonly workload: Workload
  /** The time at which each isolated node lost its peers. */
  readonly isolatedAt: Map<NodeId, Millis>
}

function clientAt(id: NodeId): Cluster {
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(id) }]
  return new Cluster(
    { bootstrap, clientId: 'writer', requestTimeoutMs: 60_000 },
    { connect: connectTcp, clock: systemClock, random },
  )
}

export async function playPartialFault(partial: PartialCase, plan: Plan, scene: Scene, deps: JobDeps): Promise<void> {
  const { clock, topic, choice } = deps
  const assignments = deps.brokerIds.map((id) => replicasOf(id, partial))
  const newTopic = { name: topic, partitions: -1, replicationFactor: -1, configs: {}, assignments }
  if (partial.mode === 'noise' && choice.below(3) > 0) addDistance(scene)
  const admin = deps.newClient()
  throwError(await createTopics(admin, [newTopic], 10_000))
  const observer = new Observer(scene, topic, partial, deps.fail)
  const workload = new Workload(deps)
  await workload.start(partial)
  observer.image = scene.cluster.nodes[0]?.running?.quorum.image ?? observer.image
  const writers = assignments.map((_, partition) => ({
    all: new Writer({ topic, partition, acks: -1 }, partial.mode === 'noise' ? 250 : 100, clientAt),
    one: new Writer({ topic, partition, acks: 1 }, 900, clientAt),
  }))
  for (const [partition, { all, one }] of writers.entries())
    for (const writer of [all, one]) void writer.run(() => observer.partitions[partition]?.leader ?? -1)
  await delay(clock, 700 + choice.below(500))
  const faultAt = clock.monotonic()
  const acksAll = writers.map(({ all }) => all)
  const stage: Stage = { partial, plan, scene, deps, observer, workload, isolatedAt: new Map() }
  const isAlone = (id: NodeId) => clock.monotonic() > (stage.isolatedAt.get(id) ?? Infinity) + keepAliveMs
  const stopWatching = watchEndOffsets(deps, clientAt, isAlone)
  if (partial.mode === 'noise') await makeNoise(partial, observer, workload, scene, deps)
  else {
    await outlast(stage, acksAll)
    if (partial.second !== undefined) await outlastSecond(partial.second, stage)
    await eventually(deps, (partial.second ? 2 : 1) * recoveryMs, async () => whyNotWhole(scene))
  }
  stopWatching()
  workload.stop()
  for (const { all, one } of writers) for (const writer of [all, one]) writer.stop()
  // A leader that is replaced loses the records with acks=1 that it has not replicated.
  const mayBeLost = (partition: number, { acks, sentAt }: Write) =>
    acks === 1 &&
    partial.mode === 'faults' &&
    observer.changes.some(
      (change) =>
        change.kind === 'leader' &&
        change.partition === partition &&
        sentAt <= change.at &&
        change.at - sentAt < Math.max(limitOf(partial), limitOf(partial.second ?? partial)),
    )
  for (const [partition, { all, one }] of writers.entries())
    await eventually(deps, 10_000, async () => {
      const { records } = await readTopic(admin, topic, 'readUncommitted', partition)
      const lost = [...all.writes, ...one.writes].find(
        (write) =>
          write.offset !== undefined &&
          String(records[write.offset]?.value) !== write.value &&
          !mayBeLost(partition, write),
      )
      return lost && `partition ${partition} has lost ${JSON.stringify(lost)}; the fault began at ${faultAt}`
    })
}

/** Injects a fault at a random place. */
function begin(fault: PartialFault, { partial, scene, deps, workload, isolatedAt }: Stage) {
  const { clock, choice } = deps
  const { nodes } = scene.cluster
  const { kind, hitsController } = fault
  const controller = nodes.find(({ id, running }) => running?.quorum.leader === id)?.id
  const node = choice.pick(nodes.filter(({ id }) => (id === controller) === hitsController))
  const peer = choice.pick(nodes.filter((other) => other !== node && other.id !== controller))
  const suspects = kind.isOfLink ? [node.id, peer.id] : [node.id]
  const shape = JSON.stringify({ ...partial, kind: partial.kind.name, second: partial.second?.kind.name })
  const title = `${kind.name} of node ${suspects.join(' and ')}, with controller ${controller}, ${shape}`
  const fail = (why: string) => deps.fail(`${why} (${title})`)
  deps.trace(title)
  const [faultAt, limitMs] = [clock.monotonic(), limitOf(fault)]
  if (kind.isolates && !isolatedAt.has(node.id)) isolatedAt.set(node.id, faultAt)
  const end = inject(kind, partial.delayMs, node, peer, scene)
  const isProtected = (partition: number) => {
    const replicas = replicasOf(partition + 1, partial)
    return suspects.every((id) =>
      isEnough(
        replicas.filter((other) => other !== id),
        replicas,
        partial,
      ),
    )
  }
  const checkOperations = (): void => {
    // An operation may need any partition, because transactions span all of them.
    if (!nodes.every(({ id }) => isProtected(id - 1))) return
    const problem = workload.pauseProblem(faultAt, limitMs + (kind.isSilent ? requestTimeoutOf(partial) : 0))
    if (problem !== undefined) fail(problem)
  }
  const heal = async (): Promise<void> => {
    end()
    // A slow link is healthy only once the messages that it has delayed have arrived.
    if (kind.name.startsWith('slow link')) await delay(clock, partial.delayMs)
    await workload.progress()
  }
  return { controller, suspects, faultAt, limitMs, fail, isProtected, checkOperations, heal }
}

/** Injects another fault as soon as all nodes have been on time for a second. */
async function outlastSecond(fault: PartialFault, stage: Stage): Promise<void> {
  const { scene, deps, observer } = stage
  await eventually(deps, recoveryMs, async () => {
    const reports = await reportsOf(scene, deps)
    const verdicts = reports.flatMap(({ own, peers }) => [...Object.values(own), ...peers])
    const isHealed =
      reports.length === deps.brokerIds.length &&
      verdicts.every(({ lateAgoMs }) => lateAgoMs < 0 || lateAgoMs > 1000) &&
      [...observer.image.brokers.values()].every(({ fenced, isDiskFull }) => !fenced && !isDiskFull)
    return isHealed ? undefined : 'the first fault does not heal'
  })
  const { limitMs, checkOperations, heal } = begin(fault, stage)
  await delay(deps.clock, limitMs + 4000)
  checkOperations()
  await heal()
}

async function outlast(stage: Stage, writers: readonly Writer[]): Promise<void> {
  const { partial, plan, scene, deps, observer, workload } = stage
  const { clock, choice } = deps
  const { controller, suspects, faultAt, limitMs, fail, isProtected, checkOperations, heal } = begin(partial, stage)
  workload.takeFailures()
  await delay(clock, limitMs + 500)
  if (!partial.kind.isSilent)
    for (const id of suspects) void bootstrapProblem(id, deps.topic).then((problem) => problem && fail(problem))
  await delay(clock, Math.max(4500 - limitMs, 500))
  const misnamed = await checkNaming(partial, suspects, controller, observer, scene, deps)
  if (misnamed !== undefined) fail(misnamed)
  await delay(clock, faultAt + limitMs + 4000 - clock.monotonic())
  checkOperations()
  // A third broker relays the requests, including the changes that were in flight.
  if (['cut link', 'one-way link'].includes(partial.kind.name)) {
    const needless = workload
      .takeFailures()
      .filter((failure) => /disconnect|TOPIC_ALREADY_EXISTS|^end offset.*NOT_LEADER/.test(failure))
    if (needless.length > 0) fail(`one bad link caused ${needless.join('; ')}`)
  }
  const isLong = choice.seed % longEvery === 0 && partial.second === undefined
  // One late failover, which a lossy link to the controller can cause, is more than 1% of so few writes.
  if (
    partial.kind.name === 'lossy link' &&
    partial.hitsController &&
    writers.some(
      ({ writes }, at) => isProtected(at) && timingProblem(writes, faultAt, limitMs, clock.monotonic() - 300, plan),
    )
  )
    await delay(clock, 60_000)
  const endAt = clock.monotonic()
  // Without a spare replica, the lag limit eventually shrinks the ISR below the floor, as it does in Kafka.
  if (isLong && writers.every((_, partition) => isProtected(partition))) {
    workload.stop()
    for (const writer of writers) writer.intervalMs = 1000
    await delay(clock, 600_000)
  }
  await delay(clock, 300)
  for (const [partition, { writes }] of writers.entries()) {
    const problem =
      isProtected(partition) &&
      (timingProblem(writes, faultAt, limitMs, endAt, plan) ?? churnProblem(partition, observer))
    if (problem) fail(`partition ${partition}: ${problem}`)
  }
  for (const writer of writers) writer.intervalMs = 500
  await heal()
  // The wait for the probation would take most of the history's events.
  if (partial.second === undefined) workload.stop()
}

function timingProblem(
  writes: readonly Write[],
  faultAt: Millis,
  limitMs: Millis,
  endAt: Millis,
  { flushes, diskMs }: Plan,
): string | undefined {
  const gapMs = longestGap(writes, faultAt, endAt)
  if (gapMs > limitMs) return `no write was acknowledged for ${Math.round(gapMs)} ms`
  const latency = ({ sentAt, ackedAt = Infinity }: Write) => ackedAt - sentAt
  const usualMs = Math.max(...writes.filter(({ sentAt }) => sentAt < faultAt - 200).map(latency))
  const later = writes.filter(({ sentAt }) => sentAt > faultAt + limitMs + 1000 && sentAt < endAt)
  // A write that starts a segment file waits for more flushes, and the time before the fault is too short to show one.
  // Without flushes, the leader and then a follower can each meet a write that a background flush delays.
  const slow = later.filter((write) => latency(write) > 2 * usualMs + 50 + (flushes ? 3 : 2) * diskMs)
  if (slow.length <= Math.ceil(later.length / 100)) return undefined
  return `${slow.length} of ${later.length} writes were still slow, such as ${JSON.stringify(slow[0])}; the fault began at ${faultAt}`
}

function churnProblem(partition: number, { changes }: Observer): string | undefined {
  const own = changes.filter((change) => change.partition === partition)
  // A broker with a bad link to the controller may be fenced repeatedly. It rejoins other leaders, but delays no write.
  const isFencing = ({ at, node }: Change) =>
    changes.some((change) => change.kind === 'fenced' && change.node === node && change.at === at)
  const removed = own.filter((change) => change.kind === 'removed' && !isFencing(change)).map(({ node }) => node)
  const isCalm = own.filter(({ kind }) => kind === 'leader').length <= 2 && new Set(removed).size === removed.length
  return isCalm ? undefined : `a constant fault caused ${JSON.stringify(own)}`
}

function reportsOf({ cluster }: Scene, deps: JobDeps) {
  const client = deps.newClient()
  const brokers = cluster.brokers.map((broker) => ({ ...broker, fenced: true }))
  return collectHealth(client, brokers, 1000).finally(() => client.close())
}

/** Checks that health names the node or the link, and nothing else. */
async function checkNaming(
  partial: PartialCase,
  suspects: readonly NodeId[],
  controller: NodeId | undefined,
  observer: Observer,
  scene: Scene,
  deps: JobDeps,
): Promise<string | undefined> {
  const brokers = [...observer.image.brokers.values()]
  const reports = await reportsOf(scene, deps)
  const nodes = brokers.map(({ brokerId: id, fenced, isDiskFull }) => {
    const verdicts = reports.find(({ nodeId }) => nodeId === id) ?? null
    const contact = fenced && verdicts === null ? 'silent' : 'responds'
    return { id, fenced, verdicts, contact, disk: { totalBytes: 1, freeBytes: isDiskFull ? 0 : 1 } }
  })
  const problems = healthProblems(factsOf(nodes))
  const text = `health reports ${JSON.stringify(problems.map(({ message }) => message))}`
  if (problems.some(({ nodes }) => !nodes.some((id) => suspects.includes(id))))
    return `${text}, which blames the wrong node`
  // A link between two brokers that share no partition matters only if the controller is at one end.
  const shares = (node: SimulatedNode) => suspects.every((id) => replicasOf(node.id, partial).includes(id))
  const isUsed =
    scene.cluster.nodes.some(shares) || (suspects.includes(controller ?? -1) && partial.kind.name === 'cut link')
  return isUsed && problems.length === 0 ? `${text}, although the fault has lasted 5 s` : undefined
}
