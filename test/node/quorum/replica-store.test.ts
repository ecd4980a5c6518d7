/** Tests what a replica of the metadata log writes to its store, keeps in memory, and restores at startup. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { EntryCache, entryOverheadBytes } from '../../../lib/node/quorum/entry-cache.ts'
import { readHistory } from '../../../lib/node/quorum/history.ts'
import { LogLineage } from '../../../lib/node/quorum/lineage.ts'
import { LogWriter } from '../../../lib/node/quorum/log-writer.ts'
import { PendingCommits } from '../../../lib/node/quorum/pending-commits.ts'
import { encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { defaultReplicaTimes } from '../../../lib/node/quorum/replica-options.ts'
import { restoreReplica } from '../../../lib/node/quorum/restore.ts'
import { encodeSnapshot } from '../../../lib/node/quorum/snapshot-codec.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { complete } from '../../../lib/common/steps.ts'
import { Turns } from '../../../lib/io/turns.ts'

/** Creates a log writer whose store records all writes. */
function recordingWriter({ raft = {}, recovering = false, ...deps }) {
  const writes = []
  const store = { write: async (write) => writes.push(write), latestSnapshot: async () => ({ endOffset: 9 }) }
  const defaults = { ...defaultReplicaTimes, raft, store, lineage: {}, logger: silentLogger, onPersisted() {} }
  return { writes, writer: new LogWriter({ ...defaults, ...deps }, { epoch: 1, recovering }) }
}

t.test('a write is stalled after the configured time, and after at most two seconds on a full disk', async (t) => {
  const choices = { stallMs: [1000, 5000], isFull: booleans, ticksLeft: [0, 1], kind: ['leader', 'follower'] }
  await checkCombinations(t, choices, async ({ stallMs, isFull, ticksLeft, kind }) => {
    const raft = { role: { kind }, resign: () => (raft.role.kind = 'resigned') }
    const { writer } = recordingWriter({ raft, stallMs, isDiskFull: () => isFull })
    writer.write({}, {})
    writer.tick(Math.ceil((isFull ? Math.min(stallMs, 2000) : stallMs) / defaultReplicaTimes.tickMs) - ticksLeft)
    writer.resignIfStalled()
    const stalled = { stall: isFull ? 'full' : 'slow', kind: kind === 'leader' ? 'resigned' : kind }
    deepStrictEqual({ stall: writer.stall, ...raft.role }, ticksLeft === 0 ? stalled : { stall: undefined, kind })
    await writer.close()
    writer.tick(1e6)
    deepStrictEqual(writer.stall, undefined)
  })
})

t.test('the quorum state is written once for each vote, and once for the end of a recovery', async (t) => {
  const choices = { recovering: booleans, isRecovering: booleans, first: ['nothing', 'entries', 'vote'] }
  await checkCombinations(t, choices, async ({ recovering, isRecovering, first }) => {
    const { writer, writes } = recordingWriter({ raft: { log: {}, status: () => ({ isRecovering }) }, recovering })
    if (first === 'entries') writer.write({}, {})
    if (first === 'vote') writer.write({}, { hardState: { epoch: 2, votedFor: { id: 3, directoryId: 'd' } } })
    writer.saveRecovery()
    writer.saveRecovery()
    await writer.close()
    const voted = [{ epoch: 2, votedFor: 3, votedForDirectory: 'd', recovering: recovering && isRecovering }]
    const recovered = recovering && !isRecovering ? [{ epoch: 1, recovering: false }] : []
    deepStrictEqual(
      writes.flatMap(({ quorumState }) => quorumState ?? []),
      first === 'vote' ? voted : recovered,
    )
    deepStrictEqual(writes.length, first === 'nothing' ? recovered.length : 1)
  })
})

t.test('a downloaded snapshot is kept until it is written, and any other is read from the store', async (t) => {
  await checkCombinations(t, { endOffset: [8, 9] }, async ({ endOffset }) => {
    const { writer, writes } = recordingWriter({})
    const [downloaded, stored] = [{ endOffset, bytes: Buffer.of(1) }, { endOffset: 9 }]
    writer.installed(downloaded)
    for (const install of [undefined, stored, stored]) {
      writer.write({}, { install })
      await writer.close()
    }
    deepStrictEqual(
      writes.map(({ install }) => install),
      [undefined, endOffset === 9 ? downloaded : stored, stored],
    )
  })
})

t.test('the cache evicts its oldest entries down to its limit, except those that must still be written', async (t) => {
  const entries = [0, 1, 2].flatMap((offset) => [1, 2].map((epoch) => ({ offset, epoch, bytes: Buffer.of(0) })))
  // The log has the entries of epoch 2. An entry is named `offset/epoch`, and has one byte.
  const cases = {
    withinLimit: { limit: 6, kept: '0/1 0/2 1/1 1/2 2/1 2/2' },
    oldestFirst: { limit: 4, kept: '1/1 1/2 2/1 2/2' },
    allDurable: { limit: 0, kept: '' },
    unwritten: { limit: 0, durableEndOffset: 1, kept: '1/2 2/2' },
    replacedBeforeUnwritten: { limit: 5, durableEndOffset: 0, kept: '0/2 1/1 1/2 2/1 2/2' },
    beyondLogEnd: { limit: 0, durableEndOffset: 0, endOffset: 2, kept: '0/2 1/2' },
  }
  await checkCases(t, cases, ({ limit, durableEndOffset = 3, endOffset = 3, kept }) => {
    const cache = new EntryCache(limit * (1 + entryOverheadBytes))
    for (const entry of [...entries, ...entries]) cache.put(entry.offset, entry)
    cache.trim({ durableEndOffset, endOffset, epochAt: () => 2 })
    const cached = entries.filter(({ offset, epoch }) => cache.get(offset, epoch))
    deepStrictEqual(cached.map(({ offset, epoch }) => `${offset}/${epoch}`).join(' '), kept)
    deepStrictEqual(cache.bytes, cached.length * (1 + entryOverheadBytes))
  })
})

t.test('the lineage keeps compacted epochs, unless an earlier release has written the log since', async (t) => {
  const epochs = [1, 2, 3, 4].map((epoch) => ({ epoch, startOffset: 2 * epoch - 2, id: 10 + epoch }))
  const inLog = [
    { epoch: 2, startOffset: 3 },
    { epoch: 3, startOffset: 4 },
  ]
  const cases = {
    highWatermarkAhead: { highWatermark: 5, saved: { committedEnd: 4 }, committedEnd: 5, recentFrom: 3 },
    savedEndAhead: { saved: { committedEnd: 4 }, committedEnd: 4, recentFrom: 2 },
    savedEndBeyondLog: { saved: { committedEnd: 7 }, committedEnd: 6, recentFrom: 3 },
    earlierRelease: { saved: { committedEnd: 0, endOffset: 7 }, committedEnd: 3, storedFrom: 2, recentFrom: 2 },
  }
  const from = (first) => epochs.filter(({ epoch }) => epoch >= first && epoch <= 3)
  await checkCases(t, cases, ({ highWatermark = 3, saved, committedEnd, storedFrom = 1, recentFrom }) => {
    const log = { startOffset: 3, endOffset: 6, highWatermark, epochs: { epochAt: () => 2, slice: () => inLog } }
    const { stored, recent } = new LogLineage(log, { endOffset: 6, lineage: { epochs, endOffset: 6, ...saved } })
    deepStrictEqual(stored, { epochs: from(storedFrom), committedEnd, endOffset: 6 })
    deepStrictEqual(recent, { epochs: from(recentFrom), committedEnd })
  })
})

t.test('the lineage has the last 256 epochs, and keeps their ids when the log grows', async (t) => {
  const starts = []
  const epochs = { last: 0, epochAt: () => 0, slice: () => starts }
  const lineage = new LogLineage({ startOffset: 0, endOffset: 0, highWatermark: 0, epochs }, {})
  for (const count of [0, 1, 3, 257]) {
    while (starts.length < count) starts.push({ epoch: ++epochs.last, startOffset: starts.length })
    const expected = starts.map((start) => ({ ...start, id: 1000 + start.epoch }))
    lineage.logChanged(expected)
    const { stored } = lineage
    deepStrictEqual(stored.epochs, expected.slice(-256))
    lineage.logChanged([])
    t.strictSame(lineage.stored.epochs, stored.epochs)
  }
})

t.test('an installed snapshot brings the lineage of the leader, up to the epoch of the snapshot', async (t) => {
  const ofLeader = [1, 2, 3].map((epoch) => ({ epoch, startOffset: epoch, id: 10 + epoch }))
  const epochs = { epochAt: () => 2, slice: () => [{ epoch: 2, startOffset: 2 }] }
  const lineage = new LogLineage({ startOffset: 3, endOffset: 3, highWatermark: 3, epochs }, {})
  lineage.snapshotInstalled(ofLeader)
  t.strictSame(lineage.stored.epochs, ofLeader.slice(0, 2))
})

t.test('a vote is restored only if it is complete, and does not make an empty replica a voter', async (t) => {
  const self = { id: 1, directoryId: 'd', address: 'n1:1' }
  await checkCombinations(t, { votedFor: [undefined, 1], votedForDirectory: [undefined, 'd'] }, async (vote) => {
    const store = { startOffset: 0, endOffset: 0, quorumState: { epoch: 1, ...vote }, latestSnapshot: async () => {} }
    const { hardState, log } = (await restoreReplica(store, self, [])).restored
    const expected = vote.votedFor && vote.votedForDirectory && { id: 1, directoryId: 'd' }
    deepStrictEqual({ vote: hardState.votedFor, voters: log.bootstrapVoters }, { vote: expected, voters: [] })
  })
})

t.test('a commit is decided by the epoch of its last entry, even if a later epoch follows', async (t) => {
  const log = { highWatermark: 9, leaderEpoch: undefined, epochAt: (offset) => (offset < 5 ? 1 : 2) }
  const commit = (endOffset) => new PendingCommits().committed(endOffset, 1, log).catch(({ name }) => name)
  t.strictSame([await commit(5), await commit(6)], [undefined, 'LeadershipLostError'])
})

t.test('a replica with lost entries starts unless the newest known voters are only this node', async (t) => {
  const [self, other] = [1, 2].map((id) => ({ id, directoryId: `${id}`.padEnd(22, 'A'), address: `n${id}:1` }))
  const sets = [[], [self], [other], [self, other]]
  const choices = { inLog: sets, inSnapshot: sets, initial: sets, vote: [self, other] }
  await checkCombinations(t, choices, async ({ inLog, inSnapshot, initial, vote }) => {
    const bytes = complete(encodeSnapshot({ ...emptyImage, voters: { offset: 0, voters: inSnapshot } }, async () => {}))
    const record = inLog.length > 0 ? { type: 'voters', voters: inLog } : { type: 'noOp' }
    const store = {
      startOffset: 1,
      endOffset: 2,
      quorumState: { epoch: 1, votedFor: vote.id, votedForDirectory: vote.directoryId, recovering: true },
      latestSnapshot: async () => ({ endOffset: 1, epoch: 1, bytes }),
      read: async () => [{ epoch: 1, bytes: encodeRecords([record]) }],
    }
    const result = await restoreReplica(store, self, initial).then(
      ({ restored: { damaged, log } }) => ({ damaged, initial: log.bootstrapVoters, voterSet: log.snapshot.voterSet }),
      (error) => error.kind ?? error,
    )
    // A release that did not record voters ran only single nodes, which voted for themselves.
    const newest = [inLog, inSnapshot, initial, [vote]].find(({ length }) => length > 0)
    const voterSet = inSnapshot.length > 0 ? { offset: 0, voters: inSnapshot } : { offset: -1, voters: initial }
    deepStrictEqual(result, newest.includes(other) ? { damaged: true, initial, voterSet } : 'corrupt')
  })
})

t.test('the history continues at the new log start if a snapshot deletes entries during a read', async (t) => {
  let startOffset = 0
  const read = async (from) => {
    startOffset = 2
    return from < startOffset ? [] : [{ epoch: 1, bytes: encodeRecords([]) }]
  }
  const extent = () => ({ startOffset, endOffset: 3 })
  const deps = {
    store: { read },
    cache: new EntryCache(0),
    turns: new Turns({ monotonic: () => 0 }),
    extent,
    epochAt: () => 1,
  }
  const offsets = []
  for await (const { offset } of readHistory(deps, 0)) offsets.push(offset)
  t.strictSame(offsets, [2])
})
