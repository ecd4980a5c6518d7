/** The write queue groups entries into journal writes, and notifies the writers in order. */
import assert from 'node:assert/strict'
import t from 'tap'
import { release, retain, takeBuffer } from '../../../lib/common/buffer-pool.ts'
import { runInPass } from '../../../lib/io/pass.ts'
import { StallDetector } from '../../../storage/disk/stall-detector.ts'
import { type Entry, entryKind } from '../../../storage/journal/entry.ts'
import type { Journal } from '../../../storage/journal/journal.ts'
import { WriteQueue } from '../../../storage/journal/write-queue.ts'
import type { DirectWrite } from '../../../storage/segment-files/direct-files.ts'
import type { Reference } from '../../../storage/segment-files/reference.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { CallTrace, fullError, settle } from '../call-trace.ts'
import { keepingLogger } from '../stores.ts'

const stopped = new StorageError('full', 'stopped')
const batchOf = (bytes = 100, kind: number = entryKind.batch): Entry => ({
  kind,
  log: 1,
  offset: 0,
  epoch: 0,
  value: Buffer.allocUnsafe(bytes - 48),
})

/** Creates a queue for a fake journal that ends at position 1000. */
function setUp({ blocks }: { blocks: boolean }) {
  const [trace, clock] = [new CallTrace(), new SimulatedClock()]
  const written: Entry[] = []
  const direct: (readonly DirectWrite[])[] = []
  const journal = {
    end: 1000,
    append(entries: readonly Entry[], suffix = '') {
      const call = `append ${entries.length}${suffix}`
      const write = (): void => {
        written.push(...entries)
        for (const { value } of entries) journal.end += 48 + value.length
      }
      if (!blocks) return trace.call(call, write)
      trace.note(call)
      return write()
    },
    appendDirect(entries: readonly Entry[], writes: readonly DirectWrite[], bytes: number) {
      direct.push(writes)
      return journal.append(entries, ` direct ${bytes}`)
    },
    undo(position: number) {
      trace.note(`undo ${position}`)
      journal.end = position
    },
  }
  const stalls = new StallDetector(clock, keepingLogger())
  const turns = { hasBacklog: false }
  const queue = new WriteQueue(journal as unknown as Journal, stalls, turns, (error) =>
    trace.note(`failure ${error.kind}`),
  )
  const [a, b] = ['a', 'b'].map((name) => ({ stored: (end: number) => trace.note(`stored ${name} ${end}`) }))
  const done = (error?: StorageError): void => trace.note(`done ${error?.message ?? 'ok'}`)
  /** Returns the calls that happen without further input. */
  const calls = (): Promise<string[]> => settle().then(() => trace.take())
  return { queue, trace, clock, stalls, turns, a, b, done, calls, written, direct }
}

for (const blocks of booleans) {
  const mode = blocks ? 'synchronous' : 'asynchronous'

  t.test(`the entries of one pass share a write, after which logs and callers are notified (${mode})`, async (t) => {
    const { queue, trace, a, b, done, calls, written } = setUp({ blocks })
    queue.afterWrite((entries) => trace.note(`after ${entries.length}`))
    const [batch, bytes] = [batchOf(), Buffer.from('xy')]
    const positions = [
      queue.addBatch(a, batch, 1, done),
      queue.addBatch(a, batch, 2, undefined),
      queue.addBatch(b, batch, 9, done),
      queue.addMarker(2, entryKind.drop, 3),
      queue.stageBatch(4, { base: 5, epoch: 6, bytes }),
    ]
    t.strictSame(positions, [1000, 1100, 1200, 1300, 1348])
    t.strictSame([queue.end, queue.storedEnd, queue.unstoredBytes], [1398, 1000, 398])
    t.equal(queue.stored(), queue.stored())
    void queue.stored().then(() => trace.note('resolved'))
    t.strictSame(await calls(), ['append 5', 'stored a 2', 'stored b 9', 'after 5', 'done ok', 'done ok', 'resolved'])
    t.strictSame(written.slice(3), [
      { kind: entryKind.drop, log: 2, offset: 3, epoch: 0, value: Buffer.alloc(0) },
      { kind: entryKind.staged, log: 4, offset: 5, epoch: 6, value: bytes },
    ])
    t.strictSame([queue.end, queue.storedEnd, queue.unstoredBytes], [1398, 1398, 0])
    await queue.stored()
  })

  t.test(`a failed write stops the queue, and a rollback keeps only the markers (${mode})`, async (t) => {
    const { queue, trace, a, done, calls, written } = setUp({ blocks })
    trace.fail('append', fullError)
    queue.addBatch(a, batchOf(), 1, done)
    queue.addBatch(a, batchOf(100, entryKind.reference), 2, undefined)
    queue.stageBatch(1, { base: 0, epoch: 0, bytes: Buffer.alloc(1) })
    queue.addMarker(1, entryKind.truncate, 0)
    const storing = queue.stored()
    t.strictSame(await calls(), ['append 4', 'failure full'])
    await assertRejects(t, queue.stored(), { kind: 'full', message: /writing the journal/ })
    queue.rollBack(stopped)
    t.strictSame(trace.take(), [], 'the callers are notified later')
    t.strictSame([await calls(), queue.end, queue.unstoredBytes], [['done stopped'], 1048, 48])
    await assertRejects(t, storing, stopped)
    queue.resume()
    t.strictSame([await calls(), queue.storedEnd, queue.unstoredBytes], [['append 1'], 1048, 0])
    t.equal(written[0]?.kind, entryKind.truncate)
  })
}

const ofLog = (log: number, bytes?: number, kind?: number): Entry => ({ ...batchOf(bytes, kind), log })

// Each entry arrives in its own pass. The numbers are the entries in each write, during the turn and after it.
for (const [name, entries, duringTurn, afterTurn, hasBacklog = false] of [
  ['small batches of several partitions share a write', [ofLog(2), ofLog(3), ofLog(1)], [], [3]],
  ['the batches of a single partition do not wait', [ofLog(1), ofLog(1)], [1, 1], []],
  ['a large batch ends the wait', [ofLog(2), ofLog(3, 100_000), ofLog(4)], [2], [1]],
  ['a direct write ends the wait', [ofLog(2), ofLog(3, 100, entryKind.reference)], [2], []],
  ['no batch waits on an overloaded node', [ofLog(2), ofLog(3)], [1, 1], [], true],
] as const)
  t.test(`in one turn of the event loop, ${name}`, async (t) => {
    const { queue, turns, calls } = setUp({ blocks: true })
    const add = (entry: Entry) => runInPass(() => queue.addBatch({ stored() {} }, entry, 1, undefined))
    add(ofLog(1))
    const writes: number[] = []
    queue.afterWrite(({ length }) => writes.push(length))
    turns.hasBacklog = hasBacklog
    for (const entry of entries) add(entry)
    t.strictSame(writes.splice(0), duringTurn)
    await calls()
    t.strictSame(writes, afterTurn)
  })

t.test('batches from outside a pass do not wait for another turn', async (t) => {
  const { queue, a, written } = setUp({ blocks: true })
  for (const log of [1, 2]) {
    queue.addBatch(a, ofLog(log), 1, undefined)
    await Promise.resolve()
    t.equal(written.length, log)
  }
})

t.test('entries that are queued during a write share the next write, and a truncation caps their ends', async (t) => {
  const { queue, trace, a, b, calls } = setUp({ blocks: false })
  const finish = trace.hold('append')
  queue.addBatch(a, batchOf(), 3, undefined)
  await settle()
  queue.addBatch(a, batchOf(), 7, undefined)
  queue.addBatch(b, batchOf(), 8, undefined)
  queue.truncate(a, 5)
  t.strictSame(await calls(), ['append 1', '...'])
  finish()
  t.strictSame(await calls(), ['stored a 3', 'append 2', 'stored a 5', 'stored b 8'])
})

t.test('direct writes are combined by file', async (t) => {
  const { queue, a, direct } = setUp({ blocks: true })
  const files = [{ id: 0 }, { id: 1 }]
  const batches = [0, 1, 2].map((i) => Buffer.from([i]))
  for (const [i, batch] of batches.entries()) {
    queue.addBatch(a, batchOf(100, entryKind.reference), i, undefined)
    queue.addDirect({ file: files[i % 2], fileOffset: 10 + i } as Reference, batch)
  }
  await queue.stored()
  const expected = [
    { file: files[0], fileOffset: 10, batches: [batches[0], batches[2]] },
    { file: files[1], fileOffset: 11, batches: [batches[1]] },
  ]
  t.strictSame(direct, [expected])
})

t.test('the queue holds a reference to each appended batch until it is written', async (t) => {
  const { queue, a } = setUp({ blocks: false })
  const [value, direct, staged] = [0, 1, 2].map(() => takeBuffer(16 << 10))
  queue.addBatch(a, { ...batchOf(), value }, 1, undefined)
  queue.addDirect({ file: {}, fileOffset: 0 } as Reference, direct)
  queue.stageBatch(1, { base: 0, epoch: 0, bytes: staged })
  for (const batch of [value, direct]) release(batch)
  await queue.stored()
  release(staged)
  for (const batch of [value, direct, staged]) assertThrows(t, () => retain(batch), /released buffer/)
})

t.test('a rollback undoes the write in flight only if that write succeeds', async (t) => {
  await checkCombinations(t, { fails: booleans }, async ({ fails }) => {
    const { queue, trace, a, done, calls } = setUp({ blocks: false })
    const finish = trace.hold('append')
    if (fails) trace.fail('append', fullError)
    queue.addBatch(a, batchOf(), 1, done)
    await settle()
    queue.rollBack(stopped)
    queue.addMarker(1, entryKind.truncate, 0)
    assert.deepEqual(await calls(), ['append 1', 'done stopped during append 1', '...'])
    finish()
    assert.deepEqual(await calls(), [fails ? 'failure full' : 'undo 1000'])
    queue.resume()
    assert.deepEqual([await calls(), queue.storedEnd, queue.end], [['append 1'], 1048, 1048])
  })
})

t.test('stopping rejects the write in flight and all later entries', async (t) => {
  const { queue, trace, a, done, calls } = setUp({ blocks: false })
  const finish = trace.hold('append')
  queue.addBatch(a, batchOf(), 1, done)
  await settle()
  queue.stop(stopped)
  finish()
  t.strictSame([await calls(), queue.unstoredBytes], [['append 1', 'done stopped during append 1'], 0])
  queue.addMarker(1, entryKind.roll, 0)
  await assertRejects(t, queue.stored(), stopped)
  t.strictSame(await calls(), [])
})

t.test('writes above the allowed position wait, and each long wait is reported as a stall', async (t) => {
  const { queue, clock, stalls, calls } = setUp({ blocks: true })
  for (const end of [1000, 1048]) {
    queue.allowUntil(end - 1)
    queue.addMarker(1, entryKind.roll, 0)
    await clock.pass(1000)
    queue.resume()
    await clock.pass(4000)
    t.strictSame([await calls(), stalls.isStalled], [[], true])
    queue.allowUntil(end)
    t.strictSame([await calls(), stalls.isStalled], [['append 1'], false])
  }
})
