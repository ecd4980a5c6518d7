/** Requests to the active controller that recover partitions whose replicas may have lost records. */
import { bool, call, list, message, optional, sint32, sint64, text, type ValueOf } from '../../common/message.ts'
import { failed } from './item-error.ts'

const broker = { brokerId: [1, sint32], brokerEpoch: [2, sint64] } as const
const partitionInEpoch = { topicId: [1, text], partition: [2, sint32], leaderEpoch: [3, sint32] } as const

const logReport = message({
  /** `leaderEpoch` is the epoch in which the partition has no leader. The log cannot change during that epoch. */
  ...partitionInEpoch,
  logEndOffset: [4, sint64],
  highWatermark: [5, sint64],
  /** The latest leader epochs of the log, in ascending order. */
  epochs: [6, list(message({ epoch: [1, sint32], startOffset: [2, sint64] }))],
  isDamaged: [7, bool],
  /** The unreadable offsets. Absent if the log is sound or has too many ranges, and in earlier releases. */
  corrupt: [8, optional(message({ ranges: [1, list(message({ from: [1, sint64], to: [2, sint64] }))] }))],
})

/** The state of one replica's log. */
export type LogReport = ValueOf<typeof logReport>

/** A follower's claim that it has records that its leader is missing. */
const leaderChallenge = message({
  ...partitionInEpoch,
  /** The partition epoch that the leader had when it described its log. */
  partitionEpoch: [4, sint32],
  /** Whether the records that the leader is missing are known to be committed. */
  isCommitted: [5, bool],
})

const resignation = message({
  topicId: [1, text],
  partition: [2, sint32],
  /**
   * The partition epoch. The controller uses it to detect a duplicate request that arrives after the replica was
   * repaired.
   */
  partitionEpoch: [3, sint32],
  /** Whether the log still accepts appends, and only some of its batches are unreadable. */
  isWritable: [4, bool],
  /** Whether the broker will save its readable records, and then copy the log again. Earlier releases save nothing. */
  needsNewCopy: [5, bool],
})

/** A replica whose log is corrupt or offline. */
export type Resignation = ValueOf<typeof resignation>

/** The recovery requests. A controller of an earlier release rejects them with UNSUPPORTED_VERSION. */
export const recoveryApis = {
  /** Reports the log state of leaderless partitions. The best replica is elected once enough replicas have reported. */
  reportLogs: call(40, { ...broker, logs: [3, list(logReport)] }, {}),
  /** Retries the best-replica election when a timeout may have passed. Sent by the active controller itself. */
  compareLogs: call(41, {}, {}),
  /** Revokes leadership from a leader that is missing records. */
  challengeLeader: call(42, { ...broker, challenge: [3, leaderChallenge] }, { failed: [1, failed] }),
  /** Removes the broker's replicas from the ISR and ELR of each partition that another complete replica can lead. */
  resignReplicas: call(45, { ...broker, replicas: [3, list(resignation)] }, {}),
  /** Sent only by a 0.3.0 broker whose logs have forked from the metadata. It is always rejected, so they stay idle. */
  raiseLeaderEpochs: call(60, { ...broker, partitions: [3, list(message(partitionInEpoch))] }, {}),
}
