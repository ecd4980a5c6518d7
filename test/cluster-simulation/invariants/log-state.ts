/**
 * Checks that the state derived from a log's batches agrees with the log, and with every replica that has the same
 * batches. Clients would notice a wrong state only after its replica became the leader.
 */
import { idOfEpoch } from '../../../lib/common/epoch-ids.ts'
import { addTo } from '../../../lib/common/lists.ts'
import { type Offset, partitionKey } from '../../../lib/common/ids.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import type { Fail, Internals, Invariants, LiveReplica } from './internals.ts'

export function logStates(internals: Internals, fail: Fail): Invariants {
  const check = (id: number, name: string, log: StoredLog): void => {
    const problem = inconsistency(log)
    if (problem !== undefined) fail(`${name} on node ${id} ends at ${log.logEndOffset}, but ${problem}`)
  }
  return {
    logShortened(log) {
      const { id } = internals.node
      check(id, internals.replica(id, log.topicPartition)?.partition.name ?? partitionKey(log.topicPartition), log)
    },
    sweep() {
      // Logs that end with the same offset, epoch and epoch id are equal, apart from retention and compaction.
      const byLastBatch = new Map<string, LiveReplica[]>()
      for (const replica of internals.replicasByNode().flat()) {
        const { node, partition, log } = replica
        if (log.isDamaged) continue
        check(node.id, partition.name, log)
        const epoch = `${log.epochs.latest} ${idOfEpoch(log.epochs.ids, log.epochs.latest ?? -1)}`
        addTo(byLastBatch, `${partitionKey(log.topicPartition)} ${log.logEndOffset} ${epoch}`, replica)
      }
      for (const [first, ...others] of byLastBatch.values())
        for (const other of others) {
          const { config, name } = other.partition
          const problem = first && difference(first, other, config.compacted ? internals.compactedTo(name) : 0)
          if (problem !== undefined) fail(problem)
        }
    },
  }
}

function inconsistency(log: StoredLog): string | undefined {
  const { logEndOffset: end, producers, epochs, transactions, cleanedTo, logStartOffset } = log
  for (const { producerId, batches } of producers.all()) {
    const last = batches.at(-1)?.lastOffset ?? -1
    if (last >= end) return `producer ${producerId} has a batch at ${last}`
  }
  const epoch = epochs.entries.at(-1)
  if (epoch !== undefined && epoch.startOffset >= end && end > logStartOffset)
    return `leader epoch ${epoch.epoch} starts at ${epoch.startOffset}`
  const marker = transactions.aborted.at(-1)?.lastOffset ?? -1
  if (marker >= end) return `a transaction is aborted at ${marker}`
  const open = producers.firstOpenOffset ?? Infinity
  const oldest = Math.min(...Array.from(producers.all(), (state) => state.currentTransactionFirstOffset ?? Infinity))
  if (open !== oldest) return `its first open offset is ${open}, and its oldest transaction starts at ${oldest}`
  if (cleanedTo > Math.max(open, logStartOffset))
    return `it is compacted to ${cleanedTo}, past an open transaction at ${open}`
  return undefined
}

function difference(one: LiveReplica, other: LiveReplica, compactedTo: Offset): string | undefined {
  const start = Math.max(one.log.logStartOffset, other.log.logStartOffset)
  for (const [name, derive] of Object.entries(derived)) {
    const [a, b] = [one, other].map(({ log }) => JSON.stringify(derive(log, Math.max(start, compactedTo))))
    if (a === b) continue
    const replicas = `${one.partition.name} ends at ${one.log.logEndOffset} on nodes ${one.node.id} and ${other.node.id}`
    return `${replicas}, but their ${name} are ${a} and ${b}`
  }
  return undefined
}

/** The parts of the state that follow from the batches at or above `from`, which both replicas have in full. */
const derived: Readonly<Record<string, (log: StoredLog, from: Offset) => unknown>> = {
  producers: ({ producers }, from) =>
    [...producers.all()]
      .map(({ producerId, producerEpoch, batches }) => ({
        producerId,
        producerEpoch,
        batches: batches
          .filter(({ firstOffset }) => firstOffset >= from)
          .map(({ firstOffset, firstSequence, lastSequence }) => [firstOffset, firstSequence, lastSequence]),
      }))
      .filter(({ batches }) => from === 0 || batches.length > 0)
      .sort((a, b) => a.producerId - b.producerId),
  // Open transactions are compared in full, because compaction never touches them and no transactional topic has
  // retention.
  'open transactions': ({ producers }) =>
    [...producers.all()].flatMap(({ currentTransactionFirstOffset: first }) => first ?? []).sort((a, b) => a - b),
  'aborted transactions': ({ transactions }, from) =>
    transactions.aborted
      .filter(({ firstOffset }) => firstOffset >= from)
      .map(({ producerId, firstOffset, lastOffset }) => [producerId, firstOffset, lastOffset]),
  'leader epochs': ({ epochs }, from) =>
    epochs.entries
      .filter(({ startOffset }) => startOffset > from)
      .map(({ epoch, startOffset }) => [epoch, startOffset]),
}
