/** What a seed draws: its machines, configs, work and faults. */
import type { Millis } from '../../lib/common/ids.ts'
import type { Seeded } from '../support/seed.ts'
import { drawMoments } from './moments.ts'
import { drawFaults, drawUpgrade } from './planned-fault.ts'

/** Work beside that of a chaos run. */
export const jobNames = ['offset', 'config', 'keys', 'group', 'trimmed log', 'topics'] as const

/** One of `jobNames`. */
export type JobName = (typeof jobNames)[number]

/** How long a history has faults. */
export const durationMs: Millis = 60_000

/** All about a history but its delays. */
export type Plan = ReturnType<typeof drawPlan>

/** So that a minute is long enough for cleanups, and for groups to lose members; with few partitions to move. */
const smallConfigs = {
  'log.cleaner.backoff.ms': '5000',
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

/** With each of these, the few records of a history take a way that otherwise needs megabytes or minutes. */
const tightConfigs: readonly Readonly<Record<string, string>>[] = [
  { 'samsa.tail.cache.bytes': '0' },
  { 'metadata.log.max.record.bytes.between.snapshots': '1500', 'controller.quorum.fetch.snapshot.max.bytes': '1024' },
  { 'replica.fetch.max.bytes': '500' },
  { 'replica.lag.time.max.ms': '7000' },
  { 'leader.imbalance.check.interval.seconds': '5' },
]

/** Most jobs and half of the tight configs are left out, so that none always hides what another would show. */
export function drawPlan(choice: Seeded, upgrades = false) {
  const oneIn = <T>(count: number, all: readonly T[]): readonly T[] => all.filter(() => choice.below(count) === 0)
  const flushes = choice.below(2) === 0
  // Most bugs show in batches of several records, but some only while there is always a write under way.
  const isBusy = choice.below(8) === 0
  const configs = [smallConfigs, ...oneIn(2, tightConfigs), { 'log.flush.before.ack': String(flushes) }]
  const limits = { beginMs: 1000, endMs: durationMs, flushes }
  const upgrade = upgrades ? [drawUpgrade(choice, limits)] : []
  const faults = [...upgrade, ...drawFaults(choice, limits)]
  return {
    flushes,
    networkMs: choice.pick([0.2, 1, 5]),
    diskMs: choice.pick([0.5, 5, 40]),
    configs: Object.fromEntries(configs.flatMap((some) => Object.entries(some))),
    /** Size of journal files, and of what is written between checkpoints. */
    journalBytes: choice.pick([4096, 32 << 20]),
    partitions: choice.pick([1, 1, 2]),
    /** For each producer and partition; below 1, some moments are skipped. */
    recordsPerMoment: choice.pick([0.6, 1, 3]),
    workload: choice.below(8) === 0 ? ('transactions' as const) : ('records' as const),
    reading: choice.pick(['follow', 'random'] as const),
    jobs: oneIn(4, jobNames),
    isBusy,
    upgradeAtMs: upgrade[0]?.atMs ?? 0,
    faults,
    moments: drawMoments(choice, faults, isBusy),
  }
}
