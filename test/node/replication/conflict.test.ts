/** Tests the truncations that a follower rejects because its leader is missing records that it should have. */
import t from 'tap'
import { LogConflicts } from '../../../lib/node/broker/divergence/log-conflicts.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { conflictOf, nextEpochStart } from '../../../lib/node/replication/conflict.ts'
import { compare } from '../../../lib/node/replication/divergence.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { silent } from '../broker/fixture.ts'

/** Parses a log such as "11..2": the epoch of each record, and dots for records that compaction has removed. */
function logOf(text, logStartOffset = 0) {
  const epochs = new LeaderEpochs()
  let after = logStartOffset
  for (const [index, letter] of [...text].entries()) {
    if (letter === '.') continue
    epochs.assign(Number(letter), logStartOffset + index, after)
    after = logStartOffset + index + 1
  }
  const logEndOffset = logStartOffset + text.length
  return { logStartOffset, logEndOffset, storedEndOffset: logEndOffset, cleanedTo: 0, purgedTo: 0, epochs }
}

/** Returns the conflict that a follower detects in the response of a leader with this log. */
function conflict(followerLog, highWatermark, leaderLog, facts = {}) {
  const lastEpoch = followerLog.epochs.latest
  const comparison = compare(leaderLog, { fetchOffset: followerLog.logEndOffset, lastFetchedEpoch: lastEpoch })
  const { logStartOffset } = leaderLog
  const result =
    comparison === 'incomparable' ? { kind: 'outOfRange', logStartOffset } : { kind: 'diverging', ...comparison }
  const leader = facts && {
    ...{ partitionEpoch: 7, logStartOffset, highWatermark: 0, unverifiedEnd: -1 },
    nextEpochStart: nextEpochStart(leaderLog, lastEpoch),
    ...facts,
  }
  return conflictOf({ log: followerLog, highWatermark, isCompacted: false }, { ...result, leader: leader ?? undefined })
}

t.test('allows the truncation of uncommitted records', (t) => {
  t.equal(conflict(logOf('1111'), 2, logOf('1122')), undefined)
  t.equal(conflict(logOf('1122'), 2, logOf('1113')), undefined)
  t.end()
})

t.test('rejects a truncation below the high watermark', (t) => {
  const rejected = { from: 2, isCommitted: true, replaceableIn: 7 }
  t.strictSame(conflict(logOf('1111'), 3, logOf('11')), rejected, 'the leader is an older copy')
  t.strictSame(conflict(logOf('1111'), 3, logOf('11555')), rejected, 'the leader has accepted new records')
  t.strictSame(conflict(logOf('1133'), 3, logOf('112222')), rejected, 'the copy has a longer, abandoned epoch')
  t.strictSame(conflict(logOf('1111'), 3, logOf('')), { ...rejected, from: 0 }, 'the leader is empty')
  t.end()
})

t.test(
  'a follower does not take over if the leader has committed different records, or has not described its log',
  (t) => {
    const kept = { from: 2, isCommitted: true, replaceableIn: undefined }
    t.strictSame(conflict(logOf('1111'), 3, logOf('11555'), { highWatermark: 3 }), kept)
    t.strictSame(conflict(logOf('1111'), 3, logOf('11'), null), kept)
    t.end()
  },
)

t.test('does not mistake gaps left by compaction for missing records', (t) => {
  t.equal(conflict(logOf('1111'), 4, logOf('11..22')), undefined)
  t.equal(conflict(logOf('1111'), 4, logOf('....22')), undefined)
  t.equal(conflict(logOf('1..33'), 5, logOf('122..4')), undefined)
  t.equal(conflict(logOf('11111'), 5, logOf('11..22'))?.isCommitted, true, 'the gap ends below the high watermark')
  t.end()
})

t.test(
  'a follower keeps records beyond the log end of a leader that may have lost data, even if they are uncommitted',
  (t) => {
    const longer = { from: 2, isCommitted: false, replaceableIn: 7 }
    t.strictSame(conflict(logOf('1111'), 0, logOf('11'), { unverifiedEnd: 2 }), longer)
    t.strictSame(conflict(logOf('1122'), 0, logOf('115'), { unverifiedEnd: 2 }), longer)
    t.strictSame(conflict(logOf('11'), 0, logOf(''), { unverifiedEnd: 0 }), { ...longer, from: 0 })
    t.equal(conflict(logOf('1111'), 0, logOf('11')), undefined, 'the leader has been in sync since its start')
    t.equal(conflict(logOf('1333'), 0, logOf('11'), { unverifiedEnd: 2 }), undefined, 'the logs diverge')
    t.equal(conflict(logOf('1133'), 0, logOf('12'), { unverifiedEnd: 2 }), undefined, 'the leader has another epoch')
    t.equal(conflict(logOf('1111'), 0, logOf('1', 1), { unverifiedEnd: 2 }), undefined, 'deleted records would return')
    t.end()
  },
)

t.test('every record of another history that a leader would remove counts as committed', async (t) => {
  for (const start of [0, 2]) {
    const follower = { log: logOf('111', start), highWatermark: start, isCompacted: false, isOtherHistory: true }
    const offsets = [0, 1, 2, 3, 4, 5, 6]
    const keptFrom = (from) => (from < start + 3 ? { from, isCommitted: true, replaceableIn: undefined } : undefined)
    t.strictSame(
      offsets.map((endOffset) => conflictOf(follower, { kind: 'diverging', epoch: 1, endOffset })),
      offsets.map((endOffset) => keptFrom(Math.max(start, endOffset))),
    )
    t.strictSame(
      offsets.map((logStartOffset) => conflictOf(follower, { kind: 'outOfRange', logStartOffset })),
      offsets.map(() => keptFrom(start)),
    )
  }
})

t.test(
  'a follower yields only to a leader that was elected again after a challenge for the same records',
  async (t) => {
    const first = { leader: 1, from: 1, leaderEpoch: 1, isCommitted: false, replaceableIn: 7 }
    const replica = { topicPartition: { topicId: 'a', partition: 0 }, log: logOf('111') }
    for (const leader of [1, 2])
      for (const from of [1, 2])
        for (const leaderEpoch of [1, 3]) {
          const challenges = []
          const request = async ({ challenge }) => {
            challenges.push(challenge.leaderEpoch)
            return {}
          }
          const { resolve } = new LogConflicts({
            quorum: { image: emptyImage, history: () => [], request },
            logger: silent,
          })
          await resolve(replica, first)
          const isRepeated = leader === first.leader && from === first.from
          t.strictSame(
            [await resolve(replica, { ...first, leader, from, leaderEpoch }), challenges],
            [isRepeated && leaderEpoch > 1 ? 'truncate' : 'refetch', isRepeated ? [1] : [1, leaderEpoch]],
          )
        }
  },
)

t.test('a follower that has nothing to remove, or has only missed compacted records, has no conflict', async (t) => {
  const follower = { log: logOf('1111'), highWatermark: 4, isCompacted: false }
  const leader = { partitionEpoch: 7, logStartOffset: 0, highWatermark: 0, nextEpochStart: 0, unverifiedEnd: 0 }
  const reset = { kind: 'outOfRange', logStartOffset: 0, leader }
  const hasConflict = (changes, result) =>
    conflictOf({ ...follower, ...changes }, { ...reset, ...result }) !== undefined
  t.equal(hasConflict({}, {}), true)
  t.equal(hasConflict({}, { missedTombstones: true }), false)
  t.equal(hasConflict({}, { logStartOffset: 4 }), false, 'the leader has deleted the records')
  t.equal(hasConflict({ isCompacted: true }, {}), true)
  t.equal(hasConflict({ isCompacted: true }, { leader: undefined }), false, 'an earlier release does not report gaps')
  for (const nextEpochStart of [3, 4])
    t.equal(hasConflict({ isEarlierGeneration: true }, { leader: { ...leader, nextEpochStart } }), nextEpochStart < 4)
})

t.test('uncommitted records are kept only if the leader has committed nothing beyond a prefix of them', async (t) => {
  t.equal(conflict(logOf('1111'), 0, logOf('115'), { unverifiedEnd: 2, highWatermark: 3 }), undefined)
  t.equal(
    conflict(logOf('1111'), 0, logOf('1125'), { unverifiedEnd: 3 }),
    undefined,
    'it was elected with other records',
  )
  t.equal(conflict(logOf('11'), 0, logOf('2'), { unverifiedEnd: 1 }), undefined, 'all its records are newer')
  t.equal(conflict(logOf('1111'), 0, logOf('11'), null), undefined, 'it has not described its log')
  t.strictSame(compare(logOf('01'), { fetchOffset: 2, lastFetchedEpoch: 0 }), { epoch: 0, endOffset: 1 })
})
