/**
 * Creates a backup. An increment, a run after an interruption and a retry after a leader change all work in the same
 * way: they take a new cut, and copy the records that the location lacks.
 */
import type { Cluster } from '../../client/cluster.ts'
import { restoringConfig } from '../../common/backup.ts'
import { type Millis, partitionKey } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import { CopyRound } from './copy-round.ts'
import { type Cut, Cutter, exportMetadata } from './cut.ts'
import { ExtentWriter } from './extents.ts'
import { GapRetries } from './gap-retries.ts'
import { transactionsTopic } from './gaps.ts'
import { mayFollow, mayHaveRolledBack } from './incarnation.ts'
import { type ConfirmLock, withLock } from './lock.ts'
import { type Checkpoint, checkpointName, encodeManifest, type Gap, type Manifest, manifestName } from './manifest.ts'
import type { Reporter, Tally } from './reporter.ts'
import { startingPoint } from './starting-point.ts'
import type { ObjectStore } from './stores/object-store.ts'
import { withLosses } from './losses.ts'

/** The source, the destination and the settings of a backup. */
export interface BackupJob extends Reporter {
  readonly cluster: Cluster
  readonly store: ObjectStore
  readonly timeoutMs: Millis
  /** How long a partition must be offline or unreadable before the backup records a gap. The default is the timeout. */
  readonly maxOutageMs?: Millis
  readonly excludedTopics?: readonly string[] | undefined
  /** Whether to copy all records again. */
  readonly isFull: boolean
  /** How often the progress is saved. */
  readonly checkpointMs: Millis
}

/** The result of a backup, which may have gaps. */
export interface CreatedBackup {
  readonly manifest: Manifest
  readonly copiedBytes: number
  readonly longestPauseMs: Millis
}

const maxRounds = 10

interface Copied extends CreatedBackup {
  /** See `CopyRound.diverged`. */
  readonly diverged: ReadonlySet<string>
}

/** Creates a backup while holding the location's lock. Throws Failure, ResponseError and ClientError. */
export async function createBackup(job: BackupJob): Promise<CreatedBackup> {
  const cluster = await exportMetadata(job.cluster, job.timeoutMs)
  return withLock(job.store, async (confirmLock) => {
    const { start, latest } = await startingPoint(job, cluster)
    const { diverged, ...copied } = await copyRecords(job, start, confirmLock)
    const created = { ...copied, manifest: withLosses(copied.manifest, latest, diverged, job) }
    const name = manifestName(created.manifest.id)
    // Check the lock again, because a process that has taken it over may have pruned the new objects.
    await confirmLock()
    await job.store.put(name, encodeManifest(created.manifest))
    await confirmLock()
    await job.store.remove(checkpointName)
    return created
  })
}

async function copyRecords(job: BackupJob, start: Checkpoint, confirmLock: ConfirmLock): Promise<Copied> {
  const { maxOutageMs = job.timeoutMs } = job
  const [cutter, writer] = [new Cutter(job.cluster, job.excludedTopics), new ExtentWriter(job.store)]
  const gapRetries = new GapRetries(maxOutageMs, job)
  const tally: Tally = { records: 0, bytes: 0, expectedBytes: 0 }
  const diverged = new Set<string>()
  let checkpointAt = performance.now() + job.checkpointMs
  const saveProgress = async (written: Checkpoint): Promise<void> => {
    checkpointAt = Infinity
    await writer.flush()
    await confirmLock()
    await job.store.put(checkpointName, encodeManifest(written))
    checkpointAt = performance.now() + job.checkpointMs
  }
  for (let failures = 0, earlier = start; ;) {
    const cut = await cutter.take(job.timeoutMs, maxOutageMs)
    if (!mayFollow(earlier, cut.metadata))
      throw new Failure(exit.conflict, 'the cluster was replaced during the backup.')
    const mustRecopy = earlier.topics.length > 0 && mayHaveRolledBack(earlier, cut.metadata)
    if (mustRecopy) job.warn('the cluster may have been recovered from older disks, so all records are copied again.')
    const round = new CopyRound(cut, mustRecopy ? [] : earlier.topics, writer)
    const copied = (): Checkpoint => ({ ...start, lineage: cut.metadata.lineage, topics: round.topics })
    tally.expectedBytes = tally.bytes + round.expectedBytes
    const obstacle = await round.run(async (records, bytes) => {
      tally.records += records
      tally.bytes += bytes
      job.progress(tally)
      if (performance.now() >= checkpointAt) await saveProgress(copied())
    })
    earlier = copied()
    for (const name of round.diverged) diverged.add(name)
    const delayMs = obstacle === undefined ? gapRetries.delayAfter(earlier) : 0
    if (delayMs === undefined) {
      await writer.flush()
      const manifest = manifestOf(earlier, cut, job)
      return { manifest, copiedBytes: tally.bytes, longestPauseMs: cutter.longestPauseMs, diverged }
    }
    await saveProgress(earlier)
    if (obstacle === undefined) {
      await job.cluster.delay(delayMs)
      continue
    }
    if (++failures === maxRounds)
      throw new Failure(exit.failed, `the backup is incomplete after ${maxRounds} attempts: ${obstacle}.`, {
        advice: `Run the command again${job.isFull ? ' without --full' : ''}. It keeps the records that it has copied.`,
      })
    job.warn(`${obstacle}. The backup continues with newer offsets.`)
  }
}

function manifestOf(records: Checkpoint, cut: Cut, { warn, excludedTopics = [] }: BackupJob): Manifest {
  const { time, metadata, consumerOffsets, shareOffsets } = cut
  for (const { name, configs } of metadata.topics)
    if (configs[restoringConfig]) warn(`topic "${name}" is left out, because its restore has not finished.`)
  const names = metadata.topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name)
  for (const name of excludedTopics)
    if (!names.includes(name))
      warn(`--exclude ${name} has no effect, because that topic does not exist, or is internal.`)
  return {
    ...records,
    internalGaps: internalGapsOf(cut),
    excludedTopics: names.filter((name) => excludedTopics.includes(name)).sort(),
    hasTransactions: metadata.topics.some(({ name }) => name === transactionsTopic),
    time,
    consumerOffsets,
    shareOffsets,
    settings: metadata.settings,
    topicDefaults: metadata.topicDefaults,
  }
}

function internalGapsOf({ metadata, partitions }: Cut): readonly Gap[] {
  return metadata.topics
    .filter(({ isInternal }) => isInternal)
    .flatMap(({ name: topic, topicId, leaders }) =>
      [...leaders.keys()]
        .filter((partition) => !partitions.has(partitionKey({ topicId, partition })))
        .map((partition): Gap => ({ topic, partition, from: 0, to: null, reason: 'offline' })),
    )
}
