/**
 * Checks that committed and acknowledged records are as durable as the configs promise: stored by every in-sync
 * replica, and flushed if acknowledgements wait for flushes. A violation is detected immediately, so no well-timed
 * crash is needed to expose it.
 */
import { type LeaderEpoch, type Offset, partitionKey, type TopicPartition } from '../../../lib/common/ids.ts'
import { baseOffset, nextOffset } from '../../../lib/common/record-batch.ts'
import type { Partition } from '../../../lib/node/broker/partition.ts'
import { entryBytes, type Position } from '../../../storage/journal/entry.ts'
import { fileHeaderBytes } from '../../../storage/journal/journal-file.ts'
import type { Journal } from '../../../storage/journal/journal.ts'
import type { LogState } from '../../../storage/log/log-state.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { dataDir, type SimulatedNode } from '../cluster.ts'
import { type Plan, uncleanTopic } from '../plan.ts'
import { earlier } from '../releases.ts'
import type { Fail, Internals, Invariants, LiveReplica } from './internals.ts'
import type { SegmentFile } from '../../../storage/segment-files/segment-file.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'

/** The journal entry of a batch. */
interface BatchEntry {
  readonly endOffset: Offset
  readonly from: Position
  readonly to: Position
}

/** The highest high watermark of any leader, and the epoch of that leader. */
interface Committed {
  readonly end: Offset
  readonly leaderEpoch: LeaderEpoch
}

export class Durability implements Invariants {
  readonly #internals: Internals
  readonly #plan: Plan
  readonly #fail: Fail
  readonly #committed = new Map<string, Committed>()
  readonly #incompleteLeaders = new Map<Partition, { readonly end: Offset; readonly problem: string }>()
  /** The leader epochs of the unclean topic's only partition whose recorded election kind may lose records. */
  readonly #uncleanEpochs = new Set<LeaderEpoch>()
  /** Batches whose durability has not been checked yet. */
  readonly #unchecked = new Map<LogState, readonly BatchEntry[]>()
  readonly #checkedTo = new Map<Journal, Position>()

  constructor(internals: Internals, plan: Plan, fail: Fail) {
    this.#internals = internals
    this.#plan = plan
    this.#fail = fail
  }

  /** Checks that a starting node does not rely on pages that an earlier process failed to write. */
  storeOpened({ journal }: NodeLogStore): void {
    this.journalSynced(journal)
  }

  journalSynced(journal: Journal): void {
    const { node } = this.#internals
    const problem = whyVolatile(node, journal, this.#checkedTo.get(journal) ?? 0, journal.synced)
    if (problem !== undefined) this.#fail(`node ${node.id} counts its journal as synced, but ${problem}`)
    this.#checkedTo.set(journal, journal.synced)
  }

  batchAppended(log: LogState, batch: Buffer, from: Position, file: SegmentFile | undefined): void {
    if (!this.#plan.flushes) return
    const notTruncated = (this.#unchecked.get(log) ?? []).filter(({ endOffset }) => endOffset <= baseOffset(batch))
    this.#unchecked.set(log, [
      ...notTruncated,
      { endOffset: nextOffset(batch), from, to: from + entryBytes(file === undefined ? batch.length : 0) },
    ])
  }

  recordsProposed(records: readonly MetadataRecord[], image: MetadataImage): void {
    const topic = image.topicsByName.get(uncleanTopic)
    let epoch = topic?.partitions[0]?.leaderEpoch ?? 0
    for (const record of records) {
      if (record.type !== 'partitionChange' || record.topicId !== topic?.topicId || record.leader === undefined)
        continue
      epoch++
      // The topic's only in-sync replica may lose its disk, which leads to an election among the last known replicas.
      if (record.election === 'unclean' || record.election === 'lastKnown') this.#uncleanEpochs.add(epoch)
    }
  }

  roleChanged(partition: Partition): void {
    const { role, topicPartition, leaderEpoch, log, name, topicName } = partition
    const committed = this.#committed.get(partitionKey(topicPartition))
    this.#incompleteLeaders.delete(partition)
    if (role !== 'leader' || committed === undefined || leaderEpoch < committed.leaderEpoch) return
    const isBetween = (epoch: LeaderEpoch) => epoch > committed.leaderEpoch && epoch <= leaderEpoch
    if (topicName === uncleanTopic && [...this.#uncleanEpochs].some(isBetween)) return
    if (log.logEndOffset >= committed.end) return
    const { id, machine } = this.#internals.node
    const problem = `node ${id} leads ${name} with a log that ends at ${log.logEndOffset}, but the records below ${committed.end} are committed`
    // A node that was restored from a disk snapshot cannot be detected until a follower compares logs. Such a leader
    // violates the invariant only if it commits records before then.
    if (machine.disk.isSnapshot) this.#incompleteLeaders.set(partition, { end: log.logEndOffset, problem })
    else this.#fail(problem)
  }

  highWatermarkRaised(partition: Partition, to: Offset): void {
    const { role, topicPartition, leaderEpoch, name } = partition
    const committed = this.#committed.get(partitionKey(topicPartition))?.end ?? 0
    if (role !== 'leader') {
      // Leaders of an earlier release do not report what they commit.
      if (to > committed && earlier === undefined)
        this.#fail(
          `follower ${this.#internals.node.id} of ${name} has the high watermark ${to}, but leaders only ${committed}`,
        )
      return
    }
    const incomplete = this.#incompleteLeaders.get(partition)
    if (incomplete !== undefined && to > incomplete.end) this.#fail(`${incomplete.problem}; it committed others`)
    if (to > committed) this.#committed.set(partitionKey(topicPartition), { end: to, leaderEpoch })
    for (const replica of this.#internals.inSyncReplicas(partition)) {
      const problem = this.#whyNotHeld(replica, to)
      if (problem !== undefined)
        this.#fail(`${name} is committed below ${to}, but on in-sync node ${replica.node.id} ${problem}`)
    }
  }

  acknowledged(what: string, topicPartition: TopicPartition, end: Offset): void {
    const { id } = this.#internals.node
    const partition = this.#internals.replica(id, topicPartition)?.partition
    const committed = Math.max(
      this.#committed.get(partitionKey(topicPartition))?.end ?? 0,
      partition?.highWatermark ?? 0,
    )
    if (end > committed)
      this.#fail(
        `node ${id} acknowledged a ${what} of ${partition?.name} that ends at ${end}, above the high watermark ${committed}`,
      )
  }

  #whyNotHeld({ node, store, log }: LiveReplica, end: Offset): string | undefined {
    if (log.storedEndOffset < end) return `the stored records end at ${log.storedEndOffset}`
    const batches = this.#unchecked.get(log.state) ?? []
    this.#unchecked.set(
      log.state,
      batches.filter(({ endOffset }) => endOffset > end),
    )
    return batches
      .filter(({ endOffset }) => endOffset <= end)
      .map(({ from, to }) => whyVolatile(node, store.journal, from, to))
      .find((problem) => problem !== undefined)
  }
}

/** Explains why a power loss could lose a range of the journal. Returns undefined if the range is durable. */
function whyVolatile({ machine }: SimulatedNode, journal: Journal, from: Position, to: Position): string | undefined {
  for (const { name, first, end } of journal.files) {
    const [start, stop] = [Math.max(from, first), Math.min(to, end)]
    if (start >= stop) continue
    const shift = fileHeaderBytes - first
    const problem = machine.disk.whyVolatile(`${dataDir}/journal/${name}`, start + shift, stop + shift)
    if (problem !== undefined) return problem
  }
  return undefined
}
