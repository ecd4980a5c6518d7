/** The offset index behaves like a list of batches, and loads only the pages that an operation needs. */
import assert from 'node:assert/strict'
import t from 'tap'
import { addressOf, fileOffsetOf, IndexPage, unpackPage } from '../../../storage/index/index-page.ts'
import { packSummaries, summarize, unpackSummaries } from '../../../storage/index/summary.ts'
import { lastPosition } from '../../../storage/journal/entry.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { savedIndex } from './saved-index.ts'

type Batch = readonly [base: number, end: number, address: number, size: number, epoch: number, timestamp: number]

const batchesOf = (pages: readonly IndexPage[]): Batch[] =>
  pages.flatMap(({ bases, ends, positions, sizes, epochs, timestamps }) =>
    bases.map((base, i): Batch => [base, ends[i], positions[i], sizes[i], epochs[i], timestamps[i]]),
  )

function pageOf(from: number, to: number, batches: readonly Batch[]): IndexPage {
  const page = new IndexPage(from)
  for (const batch of batches) page.add(...batch)
  return Object.assign(page, { endOffset: to })
}

/** Returns batches in [from, to), with occasional gaps. */
function randomBatches(random: Seeded, from: number, to: number): Batch[] {
  const batches: Batch[] = []
  for (let base = from + random.pick([0, 0, 1]), end; (end = base + random.pick([1, 1, 2])) <= to;) {
    const address = random.below(3) === 0 ? addressOf(random.below(3)) : 1 + random.below(1000)
    batches.push([base, end, address, 61 + random.below(200), random.below(3), random.below(300) - 1])
    base = end + random.pick([0, 0, 0, 2])
  }
  return batches
}

type Saved = ReturnType<typeof savedIndex>

/** Returns all pages, and checks that they are contiguous, within their capacity, and summarized correctly. */
function checkedPages({ index, state: { source } }: Saved): IndexPage[] {
  const pages = index.closed.groups.flatMap((group) => {
    const directory = index.closed.directoryOf(group, source)
    assert.ok(directory.length <= 3)
    const members = directory.map(({ firstOffset }) => index.pageAt(firstOffset, source))
    assert.deepEqual([group, ...directory], [summarize(members), ...members.map((page) => summarize([page]))])
    return members
  })
  pages.push(index.tail)
  for (const [i, page] of pages.entries()) {
    assert.equal(page.firstOffset, pages[i - 1]?.endOffset ?? index.firstOffset)
    assert.ok(page.count <= 4)
  }
  return pages
}

t.test('random changes and checkpoints give the same batches as a list, and leave no unused records', async (t) => {
  const random = seeded(chooseSeed())
  const saved = savedIndex({ pageEntries: 4, groupPages: 3, cachedPages: 8 })
  const { index, state, records } = saved
  const { source } = state
  let [model, start, end] = [[] as Batch[], 0, 0]
  const isInside = (offset: number) => model.some(([base, next]) => base < offset && offset < next)
  const live = (batches: readonly Batch[]) => batches.filter(([, next]) => next > start)
  const between = (from: number, to: number) => from + random.below(to - from + 1)
  const changes = {
    append() {
      for (const batch of randomBatches(random, end, end + 16)) {
        index.add(...batch)
        model.push(batch)
        end = batch[1]
      }
    },
    truncate() {
      const offset = between(Math.max(start, end - 12), end + 1)
      const expected = model.filter(([, next]) => next > offset)
      const removed = index.truncateTo(offset, start, source)
      assert.deepEqual([batchesOf(removed), removed.filter(({ count }) => count === 0)], [expected, []])
      model = model.filter((batch) => !expected.includes(batch))
      end = Math.min(end, offset, expected[0]?.[0] ?? end)
      if (end < start) index.restartAt((end = start), source)
    },
    replace() {
      const from = random.pick([start, between(start, end), between(start, end)])
      const to = Math.min(end, from + 1 + random.below(20))
      if (from === to) return
      const staged = randomBatches(random, from, random.pick([from, to, to]))
      const removed = index.replace(pageOf(from, to, staged), start, source)
      if (isInside(to) || (from > start && isInside(from))) return assert.equal(removed, undefined)
      const expected = model.filter(([base, next]) => next > from && base < to)
      assert.deepEqual([batchesOf(removed), removed.filter(({ count }) => count === 0)], [expected, []])
      model = [...model.filter((batch) => !expected.includes(batch)), ...staged].sort(([a], [b]) => a - b)
    },
    rewrite() {
      const offset = between(start, end)
      const { firstOffset: from, endOffset: to } = index.pageAt(offset, source)
      index.rewrite(offset, offset + 1, source, (page) => page.withAddresses(page.bases.map(addressOf)))
      model = model.map((batch) => (batch[0] >= from && batch[0] < to ? batch.with(2, addressOf(batch[0])) : batch))
    },
    raiseStart() {
      start = Math.max(end - 70, between(start, Math.min(end, start + 6)))
      model = live(model)
      if (random.below(3) === 0) return
      index.dropPagesBelow(start, source)
      const expected = batchesOf(checkedPages(saved)).filter(([, next]) => next <= start)
      const trimmed = index.trimBelow(start, source)
      assert.deepEqual(trimmed && batchesOf([trimmed]), expected.length > 0 ? expected : undefined)
      assert.deepEqual(batchesOf(checkedPages(saved)), model)
    },
    merge: () => index.closed.mergeAt(random.pick(index.closed.groups)?.firstOffset ?? 0, source),
    save() {
      saved.save()
      const pages = checkedPages(saved).filter(({ firstOffset, endOffset }) => endOffset > firstOffset)
      const groups = index.closed.groups.flatMap(({ firstOffset }) => [`B${firstOffset}`, `D${firstOffset}`])
      const expected = ['L', ...groups, ...pages.map(({ firstOffset }) => `P${firstOffset}`)]
      assert.deepEqual(new Set(records.keys()), new Set(expected))
    },
  }
  for (let left = rounds(400); left > 0; left--) {
    random.pick([changes.append, changes.replace, ...Object.values(changes)])()
    const all = batchesOf(checkedPages(saved))
    assert.deepEqual([live(all), index.endOffset], [model, end])
    assert.equal(index.oldestPosition, Math.min(...all.map((batch) => batch[2]).filter((address) => address >= 0)))
    const from = between(start, end)
    const to = between(from + 1, end + 1)
    const sizes = model.map(([, next, , size]) => (next > from && next <= to ? size : 0))
    const bytes = sizes.reduce((sum, size) => sum + size, 0)
    assert.equal(index.bytesBetween(from, to, source), bytes)
    const timestamps = model.filter(([base, next]) => next > from && base < to).map((batch) => batch[5])
    assert.equal(index.maxTimestampBetween(from, to, source), Math.max(-1, ...timestamps))
  }
  t.strictSame(state.lostRanges, [])
})

/** Returns a saved log whose groups start at 0, 12 and 24. Pages have four batches, and the last one starts at 32. */
function threeGroups() {
  const saved = savedIndex({ pageEntries: 4, groupPages: 3, cachedPages: 0 })
  saved.fill(34)
  saved.save()
  const reads = () => [...new Set(saved.trace.take().map((call) => call.replace('sync ', '')))]
  return { ...saved, source: saved.state.source, reads }
}

t.test('a query loads only the directories and pages that its bounds are inside of', async (t) => {
  const { index, source, reads } = threeGroups()
  for (const [from, to, expected] of [
    [12, 24, []],
    [8, 28, ['D0', 'D24']],
    [13, 23, ['D12', 'P12', 'P20']],
  ] as const) {
    t.strictSame([index.bytesBetween(from, to, source), reads()], [(to - from) * 100, expected])
    t.strictSame([index.maxTimestampBetween(from, to, source), reads()], [to - 1, expected])
  }
})

t.test('a page is not loaded if it cannot raise the largest timestamp', async (t) => {
  const { index, state, trace, save } = savedIndex({ pageEntries: 2, groupPages: 9, cachedPages: 0 })
  for (const base of range(0, 5)) index.add(base, base + 1, 1, 100, 0, 7)
  save()
  t.strictSame([index.maxTimestampBetween(0, 3, state.source), trace.take()], [7, ['sync D0']])
})

t.test('a truncation does not load pages below the log start', async (t) => {
  const { index, source, reads } = threeGroups()
  index.truncateTo(28, 28, source)
  t.strictSame([index.tail.firstOffset, reads()], [28, ['D24', 'P28']])
})

t.test('dropping pages changes nothing if no page is below the offset', async (t) => {
  const { index, source } = threeGroups()
  index.dropPagesBelow(3, source)
  t.strictSame([index.version, index.closed.version], [0, 0])
})

t.test('a replacement merges a preceding page that is less than half full and not below the log start', async (t) => {
  await checkCombinations(t, { count: [1, 2], start: [3, 4] }, ({ count, start }) => {
    const { index, source } = threeGroups()
    const batches = (from: number, to: number) => range(from, to).map((base): Batch => [base, base + 1, 1, 100, 0, 0])
    index.replace(pageOf(0, 4, batches(0, count)), 0, source)
    index.replace(pageOf(4, 12, batches(4, 11)), start, source)
    const counts = index.closed.pagesBetween(0, 12, source).map((page) => page.count)
    assert.deepEqual(counts, count === 1 && start === 3 ? [4, 4] : [count, 4, 3])
  })
  const { index, source } = threeGroups()
  index.dropPagesBelow(34, source)
  t.equal(index.replace(pageOf(0, 4, []), 0, source), undefined, 'a range without pages cannot be replaced')
})

t.test('a page that follows a saved group starts a new group, which is merged if the pages fit', async (t) => {
  await checkCombinations(t, { added: [1, 2], isSaved: [false, true] }, ({ added, isSaved }) => {
    const { index, source, fill, save } = threeGroups()
    const starts = () => index.closed.groups.map(({ firstOffset }) => firstOffset)
    fill(4 * added)
    assert.deepEqual(starts(), [0, 12, 24, 32])
    if (isSaved) save()
    index.closed.mergeAt(32, source)
    assert.deepEqual(starts(), added === 1 && !isSaved ? [0, 12, 24] : [0, 12, 24, 32])
  })
})

t.test('a merge of two groups leaves the other groups unchanged', async (t) => {
  const { index, source, fill, save } = threeGroups()
  fill(4)
  index.closed.mergeAt(32, source)
  t.strictSame(
    save().filter((name) => name.includes('D')),
    ['-D32', 'D24'],
  )
})

t.test('pages and summaries have a fixed encoding', async (t) => {
  const page = pageOf(5, 12, [
    [6, 8, 300, 127, 2, -1],
    [8, 9, 300, 128, 1, -1],
  ])
  t.strictSame([...page.pack()], [5, 2, 1, 2, 172, 2, 127, 4, 1, 0, 1, 0, 128, 1, 1, 0, 3])
  const summaries = [pageOf(0, 5, [[0, 1, addressOf(0), 70, 0, 9]]), page].map((part) => summarize([part]))
  t.strictSame([...packSummaries(summaries)], [2, 0, 5, 70, 1, 10, 0, 0, 7, 255, 1, 2, 0, 172, 2, 0])
  t.strictSame(unpackSummaries(packSummaries(summaries)), summaries)
  const addresses = [addressOf(2 ** 32 - 1), 2 ** 44, addressOf(0), lastPosition]
  const batches = addresses.map((address, i): Batch => [i, i + 1, address, 61, 0, 0])
  t.strictSame(batchesOf([unpackPage(pageOf(0, 4, batches).pack())]), batches)
  t.equal(fileOffsetOf(addressOf(7)), 7)
})

t.test('restoring the first saved page does not add an empty page before it', async (t) => {
  const { index } = savedIndex({ pageEntries: 4, groupPages: 3, cachedPages: 0 })
  index.restore(pageOf(0, 5, []))
  t.strictSame(index.closed.groups, [])
})
