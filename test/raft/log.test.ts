/** Compares the log of the Raft core with a list of entries, and tests the checks of a stored or a corrupted state. */
import { deepStrictEqual, ok, throws } from 'node:assert'
import t from 'tap'
import { Log } from '../../raft/log.ts'
import { clipEntries, deliveryError } from '../../raft/messages.ts'
import { validateRestored } from '../../raft/restore.ts'
import { checkCombinations } from '../support/combinations.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../support/seed.ts'
import { replicaIn, voter } from './replica-in-role.ts'

/** A log as a list. `list[offset]` also remembers the entries below `start`, which only a snapshot covers. */
class ListLog {
  list = [{ epoch: 1, voters: [voter(0)] }]
  start = 0
  snapshotEnd = 0

  entries(from, to) {
    const isStart = (offset) => this.list[offset - 1]?.epoch !== this.list[offset].epoch
    const offsets = [...this.list.keys()].slice(from, to)
    const epochs = offsets
      .filter((offset) => offset === from || isStart(offset))
      .map((offset) => ({ epoch: this.list[offset].epoch, startOffset: offset }))
    const voterSets = offsets.flatMap((offset) =>
      this.list[offset].voters ? [{ offset, voters: this.list[offset].voters }] : [],
    )
    return { from, to, epochs, voterSets }
  }

  snapshotAt(endOffset) {
    return {
      id: { endOffset, epoch: this.list[endOffset - 1].epoch },
      voterSet: this.entries(0, endOffset).voterSets.at(-1),
    }
  }

  restored() {
    const { epochs, voterSets } = this.entries(this.start, this.list.length)
    const snapshot = this.snapshotEnd === 0 ? undefined : this.snapshotAt(this.snapshotEnd)
    return { startOffset: this.start, endOffset: this.list.length, epochs, voterSets, snapshot, bootstrapVoters: [] }
  }
}

const fromFirst = (entries) => ({
  ...entries,
  epochs: entries.epochs.map((it) => ({ ...it, startOffset: Math.max(it.startOffset, entries.from) })),
})

function checkHistory(random) {
  const model = new ListLog()
  let [log, disk, writing, epoch] = [new Log(model.restored()), [...model.list], undefined, 1]
  const between = (low, high) => low + random.below(high - low + 1)
  const grow = (count) => {
    for (let left = count; left > 0; left--)
      model.list.push({
        epoch: (epoch += random.below(2)),
        voters: random.below(3) === 0 ? [voter(model.list.length)] : undefined,
      })
  }
  const append = () => {
    grow(random.below(3))
    log.append(model.entries(log.endOffset, model.list.length))
  }
  const truncate = () => {
    const offset = between(Math.max(1, log.highWatermark), log.endOffset + 1)
    model.list.length = Math.min(offset, model.list.length)
    log.truncateTo(offset)
    epoch++
  }
  const commit = () => {
    const [offset, before] = [between(0, log.endOffset + 1), log.highWatermark]
    deepStrictEqual(log.commitTo(offset), Math.min(offset, log.endOffset) > before)
  }
  const install = () => {
    model.list.length = Math.max(1, log.highWatermark)
    epoch++
    grow(between(1, 3))
    const { id, voterSet } = model.snapshotAt((model.start = model.snapshotEnd = model.list.length))
    log.install(id, voterSet)
  }
  const compact = () => {
    const end = Math.min(log.highWatermark, log.durableEndOffset)
    if (end > model.snapshotEnd) log.compact((model.snapshotEnd = end), (model.start = between(model.start, end)))
  }
  const write = () => {
    if (writing !== undefined) [disk, writing] = [writing, log.written()]
    else if (log.hasWrite) {
      const { install, truncateTo, append } = log.takeWrite()
      writing = install === undefined ? [...disk] : model.list.slice(0, install.endOffset)
      ok(truncateTo === undefined || truncateTo < writing.length, 'a truncation removes entries from the disk')
      writing.length = truncateTo ?? writing.length
      ok(
        append === undefined || (append.from === writing.length && append.to > append.from),
        'an append continues the disk',
      )
      if (append !== undefined) writing.push(...model.list.slice(append.from, append.to))
    } else deepStrictEqual([log.isDurable, disk], [true, model.list])
  }
  const restart = () => {
    for (let step = 0; step < 4; step++) write()
    log = new Log(model.restored())
    deepStrictEqual([log.hasWrite, log.highWatermark], [false, model.snapshotEnd])
  }
  for (let step = 0; step < 60; step++) {
    random.pick([
      append,
      append,
      append,
      truncate,
      truncate,
      commit,
      install,
      compact,
      compact,
      write,
      write,
      write,
      restart,
    ])()
    const { list, start } = model
    ok(
      list.slice(0, log.durableEndOffset).every((entry, offset) => disk[offset] === entry),
      'durable entries are on the disk',
    )
    deepStrictEqual([log.startOffset, log.position], [start, { offset: list.length, epoch: list.at(-1).epoch }])
    const { voterSets } = model.entries(0, list.length)
    const needed = voterSets.filter((_, index) => (voterSets[index + 1]?.offset ?? Infinity) >= model.snapshotEnd)
    deepStrictEqual(log.voterSets.slice(-needed.length), needed)
    ok(
      log.voterSets.every(({ offset }, i) => i === 0 || (offset >= start && offset > log.voterSets[i - 1].offset)),
      'old voter sets are dropped',
    )
    if (start > 0)
      deepStrictEqual(log.epochs.endOf(list[start - 1].epoch - 1, list.length), undefined, 'old epochs are dropped')
    if (start > 0 && start === model.snapshotEnd)
      deepStrictEqual(log.divergence({ offset: start, epoch: list[start - 1].epoch }).kind, 'none')
    for (let offset = start; offset < list.length; offset++)
      deepStrictEqual(log.epochs.epochAt(offset), list[offset].epoch)
    const from = between(start, list.length)
    const to = between(from, list.length)
    deepStrictEqual(fromFirst(log.entries(from, to)), model.entries(from, to))
    deepStrictEqual(clipEntries(log.entries(from, list.length), to), log.entries(from, to))
    deepStrictEqual(clipEntries(log.entries(from, to), to + 1), log.entries(from, to))
  }
}

t.test('the writes of a log bring its disk up to date, and it keeps only the history that it needs', async (t) => {
  const seeds = Array.from({ length: rounds(100) }, (_, index) => chooseSeed() + index)
  await checkCombinations(t, { repeat: seeds.map(repeatRoundCommand) }, ({ repeat }) =>
    checkHistory(seeded(Number(/\d+/.exec(repeat)))),
  )
})

const stored = (fields) => ({ startOffset: 0, endOffset: 4, epochs: [], voterSets: [], bootstrapVoters: [], ...fields })
const epochsOf = (text) =>
  (text.match(/\d@\d/g) ?? []).map(([epoch, , offset]) => ({ epoch: +epoch, startOffset: +offset }))

t.test('a stored log is replaced by a snapshot whose last entry it does not have', async (t) => {
  await checkCombinations(t, { endOffset: [2, 3, 4, 5], epoch: [1, 2] }, (id) => {
    const log = new Log(stored({ epochs: epochsOf('1@0 2@2'), snapshot: { id, voterSet: { offset: 0, voters: [] } } }))
    const hasEntry = [1, 1, 2, 2][id.endOffset - 1] === id.epoch
    deepStrictEqual([log.startOffset, log.takeWrite().install], hasEntry ? [0, undefined] : [id.endOffset, id])
  })
})

t.test('a leader sends a snapshot only if the logs diverge below its log start', async (t) => {
  const snapshot = { id: { endOffset: 2, epoch: 2 }, voterSet: { offset: 0, voters: [] } }
  const whole = new Log(stored({ epochs: epochsOf('2@0 4@2') }))
  const compacted = new Log(stored({ epochs: epochsOf('4@2'), startOffset: 2, snapshot }))
  t.strictSame(whole.divergence({ offset: 3, epoch: 1 }), { kind: 'diverging', end: { offset: 0, epoch: 0 } })
  t.strictSame(compacted.divergence({ offset: 3, epoch: 3 }), { kind: 'diverging', end: { offset: 2, epoch: 2 } })
  t.strictSame(compacted.divergence({ offset: 3, epoch: 1 }), { kind: 'snapshot', snapshot: snapshot.id })
  t.equal(whole.truncationOffset({ epoch: 3, offset: 1 }), 2, 'the offsets of different epochs are not comparable')
})

t.test('stored epochs must increase, and must cover exactly the entries', async (t) => {
  const logs = {
    '0-4 1@0 2@3': undefined,
    '2-2': undefined,
    '2-4 1@1': undefined,
    '2-1': /log end 1 is before log start 2/,
    '0-4 1@0 1@2': /epoch 1 at 2 follows epoch 1 at 0/,
    '0-4 1@0 2@0': /epoch 2 at 0 follows epoch 1 at 0/,
    '0-4': /the epoch of the first entry, 0, is unknown/,
    '2-4 1@3': /the epoch of the first entry, 2, is unknown/,
    '0-4 1@0 2@4': /epoch 2 starts at 4, beyond log end 4/,
  }
  await checkCombinations(t, { text: Object.keys(logs) }, ({ text }) => {
    const snapshot = { id: { endOffset: 2, epoch: 1 } }
    const validate = () =>
      validateRestored(
        { epoch: 2 },
        stored({ startOffset: +text[0], endOffset: +text[2], epochs: epochsOf(text), snapshot }),
      )
    if (logs[text] === undefined) validate()
    else throws(validate, logs[text])
  })
  throws(() => validateRestored({ epoch: 2 }, stored({ startOffset: -1 })), /log start -1/)
})

t.test('node 0 is not mistaken for a bootstrap address', async (t) => {
  t.equal(deliveryError('c', voter(1), { clusterId: 'c', to: { id: 0 } }), 'wrongReplica')
})

t.test('the invariants that the simulator relies on detect a corrupted state', async (t) => {
  const corruptions = [
    [({ log }) => log.appendAsLeader(1, 6), /entry of epoch 6 in epoch 5/],
    [({ role }) => role.voters.delete(3), /the leader does not track voter 3/],
    [({ log }) => log.appendVoters(log.voters, 5), /voters changed before an entry of the epoch was committed/],
    [
      ({ log }) => [log.commitTo(4), log.appendVoters(log.voters, 5), log.appendVoters(log.voters, 5)],
      /more than one uncommitted/,
    ],
  ]
  await checkCombinations(t, { corruption: corruptions }, ({ corruption: [corrupt, message] }) => {
    const { raft } = replicaIn('leader')
    corrupt(raft)
    throws(() => raft.invariants(), message)
  })
})
