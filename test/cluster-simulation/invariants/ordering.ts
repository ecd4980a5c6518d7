/**
 * Checks that nothing leaves a node before the write that it depends on is durable or committed. Such a bug does harm
 * only if a crash or a failover hits a window of milliseconds, but these rules fail every time.
 */
import { type NodeId, type Offset, partitionKey } from '../../../lib/common/ids.ts'
import { addTo } from '../../../lib/common/lists.ts'
import { stateFormat } from '../../../lib/node/broker/share/state-format.ts'
import { transactionFormat } from '../../../lib/node/broker/transactions/transaction-format.ts'
import { shareKeyText } from '../../../lib/node/coordinator/share/state/share-state.ts'
import { readRecords } from '../../../lib/protocol/records/batch-reader.ts'
import type { Message } from '../../../raft/messages.ts'
import type { StoredMetadata } from '../../../storage/metadata/metadata-store.ts'
import { earlier } from '../releases.ts'
import type { Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

/** A vote, and a fetch that acknowledges entries, must be on the disk before they are sent. */
export function raftOrdering(internals: Internals, fail: Fail): Invariants {
  const stores = new Map<Process, StoredMetadata>()
  return {
    metadataOpened: (store) => void stores.set(currentWorld().events.current, store),
    raftMessageSent({ to, message }) {
      const store = stores.get(currentWorld().events.current)
      const { id } = internals.node
      const problem = store && whyTooEarly(message, message.type === 'voteRequest' ? id : to.id, store)
      if (problem !== undefined) fail(`node ${id} sent a ${message.type} of epoch ${message.epoch}, but ${problem}`)
    },
  }
}

function whyTooEarly(
  message: Message,
  candidate: number,
  { quorumState, endOffset }: StoredMetadata,
): string | undefined {
  const { epoch = 0, votedFor } = quorumState ?? {}
  if (epoch < message.epoch) return `has stored only epoch ${epoch}`
  if (epoch > message.epoch) return undefined
  const isGranted = message.type === 'voteResponse' && (message.granted || message.grantedUnverified === true)
  if ((isGranted || message.type === 'voteRequest') && !message.preVote && votedFor !== candidate)
    return `has not stored its vote for node ${candidate}`
  if (message.type === 'fetchRequest' && message.position.offset > endOffset)
    return `has stored only ${endOffset} of the ${message.position.offset} entries that it acknowledges`
  return undefined
}

/** A marker must not be requested before the coordinator's decision is committed. */
export function markerOrdering(fail: Fail): Invariants {
  const decisions = new Map<string, { readonly partition: string; readonly end: Offset }[]>()
  const committed = new Map<string, Offset>()
  return {
    leaderAppended({ topicName, topicPartition }, batch, end) {
      if (topicName !== '__transaction_state') return
      for (const { key, value } of readRecords(batch)) {
        const read = transactionFormat.decode(key, value)
        const transaction = read.kind === 'record' ? read.record.value : null
        if (transaction?.state !== 'PrepareCommit' && transaction?.state !== 'PrepareAbort') continue
        const name = `${transaction.producerId}/${transaction.producerEpoch}/${transaction.state === 'PrepareCommit'}`
        decisions.set(name, [...(decisions.get(name) ?? []), { partition: partitionKey(topicPartition), end }])
      }
    },
    highWatermarkRaised({ topicPartition }, to) {
      const key = partitionKey(topicPartition)
      committed.set(key, Math.max(to, committed.get(key) ?? 0))
    },
    markersRequested({ producerId, producerEpoch, outcome }) {
      const made = decisions.get(`${producerId}/${producerEpoch}/${outcome === 'commit'}`) ?? []
      // Coordinators of an earlier release do not report their decisions.
      if (earlier === undefined && !made.some(({ partition, end }) => (committed.get(partition) ?? 0) >= end))
        fail(
          `markers to ${outcome} a transaction of producer ${producerId} were sent before the decision was committed`,
        )
    },
  }
}

/** A write of a share partition's state must not be confirmed before its start offset is committed. */
export function shareStateOrdering(fail: Fail): Invariants {
  const appended = new Map<string, { readonly name: string; readonly start: Offset; readonly end: Offset }[]>()
  const committedStarts = new Map<string, Offset>()
  return {
    leaderAppended({ topicName, topicPartition }, batch, end) {
      if (topicName !== '__share_group_state') return
      for (const { key, value } of readRecords(batch)) {
        const read = stateFormat.decode(key, value)
        if (read.kind !== 'record' || read.record.value === null) continue
        const { stateEpoch, startOffset: start } = read.record.value
        const name = `${shareKeyText(read.record.key)}/${stateEpoch}`
        addTo(appended, partitionKey(topicPartition), { name, start, end })
      }
    },
    highWatermarkRaised({ topicPartition }, to) {
      for (const { name, start, end } of appended.get(partitionKey(topicPartition)) ?? [])
        if (end <= to) committedStarts.set(name, Math.max(start, committedStarts.get(name) ?? -1))
    },
    shareStateWritten({ key, state: { stateEpoch, startOffset } }) {
      const committed = committedStarts.get(`${shareKeyText(key)}/${stateEpoch}`) ?? -1
      if (earlier === undefined && committed < startOffset)
        fail(`start offset ${startOffset} of group ${key.groupId} was confirmed, but only ${committed} is committed`)
    },
  }
}

/** A replica must have all committed records when it enters the ISR, from where it can be elected immediately. */
export function isrOrdering(internals: Internals, fail: Fail): Invariants {
  return {
    partitionAssigned(leader) {
      if (leader.role !== 'leader') return
      for (const id of leader.image?.isr ?? []) {
        const member = internals.replica(id, leader.topicPartition)
        if (member?.partition.role !== 'follower' || member.partition.leaderEpoch !== leader.leaderEpoch) continue
        // A member with newer metadata may have left the ISR again.
        if ((member.partition.image?.partitionEpoch ?? 0) > (leader.image?.partitionEpoch ?? 0)) continue
        if (member.log.storedEndOffset < leader.highWatermark && !internals.hasSnapshotDisk)
          fail(`node ${id} is in the ISR of ${leader.name}, but lacks committed records below ${leader.highWatermark}`)
      }
    },
  }
}

/** A follower's confirmation of a leader counts only if the follower gave it after the question arose. */
export function pollOrdering(internals: Internals, fail: Fail): Invariants {
  const answeredAt = new Map<NodeId, number>()
  return {
    pollAnswered: () => void answeredAt.set(internals.node.id, currentWorld().events.count),
    leaderConfirmed(follower, askedAt) {
      if (earlier === undefined && (answeredAt.get(follower) ?? -1) < askedAt)
        fail(`node ${internals.node.id} relies on a confirmation that node ${follower} gave before it was asked`)
    },
  }
}
