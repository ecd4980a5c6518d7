/** Generates the plan of a seed: its machines, configs, workloads and faults. */
import type { Millis } from '../../lib/common/ids.ts'
import { standardAuthorizer } from '../../lib/config/security-configs.ts'
import type { NodeLimits } from '../../lib/node/start/types.ts'
import type { Seeded } from '../support/seed.ts'
import { drawMoments, drawSteadyMoments } from './moments.ts'
import { drawFaults, drawLastingFault, drawUpgrade } from './planned-fault.ts'
import { replicationConfigs, type ShapeName, shapes } from './shape.ts'
import { quorumTimes } from './pace.ts'

/** The jobs that can run alongside the chaos workload. */
export const jobNames = ['offset', 'config', 'keys', 'group', 'trimmed log', 'topics', 'ledger', 'sequences'] as const

/** A history runs at most one of these jobs, which take turns by seed. The seeds 4 to 6 run one each. */
const rotatingJobs = ['permissions', 'stable offsets', 'failed markers'] as const

/** The jobs that rare-plan.ts adds. */
type RareJob = 'unclean elections' | 'expiring offsets' | 'backup cuts' | 'administration'

export type JobName = (typeof jobNames | typeof rotatingJobs)[number] | 'exactly once' | 'share group' | RareJob

/** Duration of the fault phase of a history. */
export const durationMs: Millis = 60_000

/** The delay of a message that only tells a follower the leader's offsets. */
export const offsetUpdateDelayMs: Millis = 2000

/** The topic of the chaos run. */
export const mainTopic = 'orders'

/** The only topic that allows unclean elections. */
export const uncleanTopic = 'lossy'

/** The groups whose offsets expire within a history. No config can set the retention of a single group. */
export const expiringGroups = { prefix: 'expiring-', retentionMs: 12_000 }

/** Capacity of each node's cache of index pages. */
export const cachedPages = 3

/** All parameters of a history, except for its random delays. */
export type Plan = ReturnType<typeof drawPlan>

/** Short intervals, so that log cleanup and session timeouts occur within a minute, and few partitions to reassign. */
const smallConfigs = {
  'log.cleaner.backoff.ms': '3000',
  'log.retention.check.interval.ms': '5000',
  'controller.quorum.election.timeout.ms': '1600',
  'controller.quorum.fetch.timeout.ms': '4800',
  'broker.heartbeat.interval.ms': '2500',
  'broker.session.timeout.ms': '6000',
  'replica.fetch.wait.max.ms': '6000',
  'group.min.session.timeout.ms': '3000',
  'group.consumer.session.timeout.ms': '6000',
  'group.consumer.min.session.timeout.ms': '6000',
  'group.consumer.heartbeat.interval.ms': '2000',
  'group.consumer.min.heartbeat.interval.ms': '2000',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
}

/** The lock duration of share groups. */
export const shareLockMs: Millis = 3000

const shareConfigs = {
  'share.coordinator.state.topic.num.partitions': '2',
  'group.share.min.record.lock.duration.ms': String(shareLockMs),
  'group.share.record.lock.duration.ms': String(shareLockMs),
  'group.share.min.session.timeout.ms': '6000',
  'group.share.session.timeout.ms': '6000',
  'group.share.min.heartbeat.interval.ms': '2000',
  'group.share.heartbeat.interval.ms': '2000',
}

/** Adds a SASL listener and an authorizer. The clients of the plaintext listener keep all permissions. */
export const securityConfigs = {
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'authorizer.class.name': standardAuthorizer,
  'super.users': 'User:ANONYMOUS',
}

/** Each of these makes a short history reach a code path that would otherwise need megabytes of data or minutes. */
const tightConfigs: readonly Readonly<Record<string, string>>[] = [
  { 'metadata.log.max.record.bytes.between.snapshots': '1500', 'controller.quorum.fetch.snapshot.max.bytes': '1024' },
  { 'replica.fetch.max.bytes': '500' },
  { 'replica.lag.time.max.ms': '7000' },
  { 'leader.imbalance.check.interval.seconds': '5' },
]

/** Segments of a few batches, so that the internal topics are compacted too. */
const tinySegments = {
  'log.segment.bytes': '1024',
  'offsets.topic.segment.bytes': '1024',
  'transaction.state.log.segment.bytes': '1024',
}

const otherShapes: readonly ShapeName[] = ['one node', 'five nodes', 'dedicated controllers']

/**
 * Generates a random plan. It omits most jobs and half of the tight configs, so that none of them always masks a bug
 * that another would expose. Upgrade plans keep the default on-disk sizes, because an earlier release uses the same
 * disk.
 */
export function drawPlan(choice: Seeded, upgrades = false) {
  const isOneIn = (count: number): boolean => choice.below(count) === 0
  const shape = otherShapes[choice.below(10)] ?? 'three nodes'
  const flushes = isOneIn(2)
  // Most bugs need batches of several records, but some occur only if a write is always in flight.
  const load = (['steady', 'bursts', 'bursts'] as const)[choice.below(10)] ?? 'light'
  const tailCacheBytes = choice.pick([0, 1500, 16 << 20])
  const configs = [
    smallConfigs,
    ...(upgrades ? [] : [shareConfigs]),
    replicationConfigs(shapes[shape]),
    ...tightConfigs.filter(() => isOneIn(2)),
    ...(isOneIn(2) && !upgrades ? [tinySegments] : []),
    { 'log.flush.before.ack': String(flushes), 'samsa.tail.cache.bytes': String(tailCacheBytes) },
  ]
  const fragileNode = choice.below(shapes[shape].roles.length)
  const limits = { beginMs: 1000, endMs: durationMs, flushes, shape: shapes[shape], fragileNode }
  const upgrade = upgrades ? [drawUpgrade(choice, limits)] : []
  const faults = [...upgrade, ...drawFaults(choice, limits)]
  const plan = {
    shape,
    flushes,
    /** Index of the only node that loses acknowledged records, so that a complete replica always exists. */
    fragileNode,
    networkMs: choice.pick([0.2, 1, 5]),
    diskMs: choice.pick([0.5, 5, 40]),
    configs: Object.fromEntries(configs.flatMap((some) => Object.entries(some))),
    /** Size of a journal file, and the number of bytes written between checkpoints. */
    journalBytes: choice.pick([4096, 32 << 20]),
    /** Batches in a page of the offset index. */
    pageEntries: isOneIn(2) && !upgrades ? 4 : 128,
    socketBytes: isOneIn(3) ? 256 : 512 << 10,
    tailCacheBytes,
    partitions: choice.pick([1, 1, 2]),
    /** Records per moment, for each producer and partition. Below 1, some moments are skipped. */
    recordsPerMoment: choice.pick([0.6, 1, 3]),
    // Including the histories with the ledger job, about half of all histories have transactions.
    workload: isOneIn(4) ? ('transactions' as const) : ('records' as const),
    reading: choice.pick(['follow', 'random'] as const),
    jobs: jobNames.filter((name) => isOneIn(name === 'ledger' ? 3 : 4)),
    load,
    /** Whether the run restores backups, instead of injecting faults. */
    restores: false,
    /** Whether a node may stay out of the cluster. */
    mayFork: false,
    upgradeAtMs: upgrade[0]?.atMs ?? 0,
    faults,
    /** Whether half of all node startups crash, regardless of why the node was started. */
    interruptsStarts: isOneIn(4),
    lastingFault: isOneIn(3) ? drawLastingFault(choice, limits) : undefined,
    moments: drawMoments(choice, faults, load !== 'light'),
    /** Additional moments at which only the producers of the chaos run write. */
    steadyMoments: load === 'steady' ? drawSteadyMoments(choice, durationMs) : [],
  }
  const jobs: readonly JobName[] = isOneIn(4) ? [...plan.jobs, 'exactly once'] : plan.jobs
  // An upgraded cluster has no share groups until an operator enables them.
  const allJobs = isOneIn(5) && !upgrades ? [...jobs, 'share group' as const] : jobs
  const transactionVersion = isOneIn(4) ? 1 : 2
  // The read budget of a follower's session is twice this size.
  const responseBytes = { 'replica.fetch.response.max.bytes': String(choice.pick([100, 1000, 2 << 20])) }
  const rotating = upgrades ? undefined : rotatingJobs[(choice.seed + 4) % 8]
  return {
    ...plan,
    configs: { ...plan.configs, ...responseBytes },
    jobs: rotating === undefined ? allJobs : [...allJobs, rotating],
    transactionVersion,
    limits: { ...drawNodeLimits(choice), ...drawStoreLimits(choice, plan) },
  }
}

/** Draws limits that a few batches exhaust. The intervals are long, because frequent messages only cost CPU time. */
function drawNodeLimits(choice: Seeded): NodeLimits {
  return {
    replication: {
      pushWindowBytes: choice.pick([256, 4 << 10]),
      maxUnstoredBytes: choice.pick([256, 8 << 10]),
      maxMessagePartitions: choice.pick([2, 100]),
      maxResponseBatches: choice.pick([1, 100]),
      offsetUpdateDelayMs,
    },
    // Simulated time does not advance during an event, so only a budget of 0 makes work wait for later turns.
    turnBudgetMs: choice.pick([0, 10]),
    peers: { pingAfterMs: 4000, closeAfterMs: 9000, minBackoffMs: 250 },
    quorum: quorumTimes,
    expiringGroups,
  }
}

/** Draws sizes at which a history has drains, direct writes and many files. A quarter of the histories migrate. */
function drawStoreLimits(
  choice: Seeded,
  { journalBytes, pageEntries }: { journalBytes: number; pageEntries: number },
): NodeLimits {
  const limits = {
    ...{ pageEntries, groupPages: 3, cachedPages, chunkProducers: 2, copyBelowBytes: 256 },
    fileBytes: choice.pick([2000, 64 << 20]),
    smallFileBytes: choice.pick([300, 256 << 10]),
    drainBytes: 3 * journalBytes,
    drainDelayMs: choice.pick([15_000, 45_000]),
    copyBytes: choice.pick([2000, 8 << 20]),
    directBatchBytes: choice.pick([0, 120, 8 << 10]),
    directAfterBytes: 600,
  }
  const store = { limits, journalFileBytes: journalBytes, checkpointBytes: journalBytes }
  return { store, storeUpgradeDelayMs: choice.pick([0, 0, 0, 25_000]) }
}

/** Returns the plan of a seed of the restore scenario. */
export function restorePlan(plan: Plan, choice: Seeded): Plan {
  const shape = choice.pick(['three nodes', 'three nodes', 'five nodes', 'dedicated controllers'] as const)
  const quiet = quietPlan(plan, plan.flushes, shape)
  return {
    ...quiet,
    restores: true,
    mayFork: true,
    configs: { ...quiet.configs, 'auto.create.topics.enable': 'false' },
  }
}

/** Returns a plan without faults or jobs. The seed still draws the delays, sizes and configs. */
export function quietPlan(plan: Plan, flushes: boolean, shape: ShapeName = 'three nodes'): Plan {
  const configs = { ...plan.configs, ...replicationConfigs(shapes[shape]), 'log.flush.before.ack': String(flushes) }
  return {
    ...plan,
    shape,
    flushes,
    configs,
    partitions: 1,
    faults: [],
    interruptsStarts: false,
    lastingFault: undefined,
  }
}
