/** The page store caches and reads ahead, never returns an outdated page, and records corrupt pages as lost. */
import assert from 'node:assert/strict'
import t from 'tap'
import type { IndexPage } from '../../../storage/index/index-page.ts'
import { pageKey } from '../../../storage/index/page-store.ts'
import type { Summary } from '../../../storage/index/summary.ts'
import { encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { ioError, settle } from '../call-trace.ts'
import { savedIndex } from './saved-index.ts'

/** Returns a saved log with one batch per page. The last page, which stays in memory, is at offset 12. */
function savedLog(cachedPages = 12, groupPages = 12) {
  const saved = savedIndex({ pageEntries: 1, groupPages, cachedPages })
  saved.fill(13)
  saved.save()
  /** Returns the first offsets of the batches that a walk visits. */
  const walk = async (from = 0, matches?: (summary: Summary) => boolean): Promise<number[]> => {
    const bases: number[] = []
    const visit = (page: IndexPage, offset: number) => bases.push(...page.bases.filter((base) => base >= offset)) >= 0
    await saved.pages.walk(saved.state, from, visit, matches)
    return bases
  }
  return { ...saved, walk, load: (offset: number) => saved.index.pageAt(offset, saved.state.source) }
}

t.test('the cache is bounded, and keeps the most recently used pages', async (t) => {
  const { load, trace, pages } = savedLog(3, 6)
  for (const offset of [0, 1, 2, 0, 3]) t.strictSame(load(offset).bases, [offset])
  trace.take()
  for (const offset of [0, 2, 3]) load(offset)
  t.strictSame({ reads: trace.take(), cached: pages.pages.size }, { reads: [], cached: 3 })
})

t.test('a prefetch reads only the missing records of one offset, so that loading them does not block', async (t) => {
  const { load, trace, pages, state } = savedLog(12, 6)
  for (const offset of [7, 7, 12]) await pages.prefetchDirectory(state, offset)
  t.strictSame(trace.take(), ['D6'])
  for (const offset of [2, 2, 12]) await pages.prefetch(state, offset)
  t.strictSame([load(2).bases, trace.take()], [[2], ['D0', 'P2']])
})

t.test('a walk reads ahead, and reads no page twice', async (t) => {
  const { walk, trace } = savedLog()
  t.strictSame(await walk(), range(0, 13))
  const reads = trace.take().filter((read) => read.includes('P'))
  t.strictSame({ pages: reads.join().match(/P/g).length, isBatched: reads.length < 12 }, { pages: 12, isBatched: true })
  t.strictSame([await walk(), trace.take()], [range(0, 13), []])
})

t.test('a walk with a filter reads only the pages that match', async (t) => {
  const { walk, trace } = savedLog(12, 6)
  const has = (offsets: number[]) => (summary: Summary) =>
    offsets.some((offset) => summary.firstOffset <= offset && offset < summary.endOffset)
  t.strictSame([await walk(0, has([1, 2, 3])), trace.take()], [range(1, 4), ['D0', 'P1', 'P2', 'P3']])
  t.strictSame([await walk(2, has([1, 12])), trace.take()], [[12], []])
})

t.test('a walk sees a change of the index that happens during one of its reads', async (t) => {
  const choices = { read: ['D0', 'P1', '[P2,P3]'], change: ['unsaved', 'saved'] }
  await checkCombinations(t, choices, async ({ read, change }) => {
    const { walk, index, state, trace, save } = savedLog()
    const finish = trace.hold(read)
    const walking = walk()
    await settle()
    const end = { D0: 0, P1: 1, '[P2,P3]': 2 }[read]
    index.truncateTo(end, 0, state.source)
    index.add(end + 20, end + 21, 1, 200, 0, 0)
    if (change === 'saved') save()
    finish()
    assert.deepEqual([await walking, state.lostRanges], [[...range(0, end), end + 20], []])
  })
})

t.test('a walk visits only current pages, even if the index changes just after a read', async (t) => {
  await checkCombinations(t, { read: ['D0', 'P0'], microtasks: range(0, 16) }, async ({ read, microtasks }) => {
    const { index, state, pages, trace, load } = savedLog()
    const finish = trace.hold(read)
    const visit = (page: IndexPage, offset: number) => assert.deepEqual(page, load(offset)) ?? false
    const walking = pages.walk(state, 0, visit)
    await settle()
    finish()
    for (let i = 0; i < microtasks; i++) await Promise.resolve()
    index.restartAt(20, state.source)
    trace.take()
    await walking
    assert.deepEqual(trace.take(), [], 'no page of the old index is read')
  })
})

t.test('a walk reads a directory again if groups were merged during the read', async (t) => {
  const { walk, index, state, trace, fill } = savedLog(12, 5)
  const finish = trace.hold('D0')
  const walking = walk()
  fill(1)
  index.closed.mergeAt(12, state.source)
  finish()
  t.strictSame(await walking, range(0, 14))
})

t.test('a fetch returns nothing if the index changes during the read', async (t) => {
  const { index, state, pages, load } = savedLog()
  const fetching = pages.pages.fetch(state, load(1))
  index.truncateTo(5, 0, state.source)
  t.equal(await fetching, undefined)
})

t.test('a page that is missing, corrupt or outdated is reported once, and is replaced by an empty page', async (t) => {
  const choices = { fault: ['missing', 'corrupt', 'endOffset', 'count', 'bytes'], access: ['load', 'walk'] }
  await checkCombinations(t, choices, async ({ fault, access }) => {
    const { walk, load, state, records, logger } = savedLog()
    const other = savedLog().load(3).slice(0, 0)
    if (fault === 'count') other.add(3, 3, 1, 0, 0, 0)
    other.add(3, fault === 'endOffset' ? 5 : 4, 1, fault === 'bytes' ? 99 : 100, 0, 0)
    records.set('P3', encodeValue(pageKey(fault === 'corrupt' ? 2 : 1, 3), other.pack()))
    if (fault === 'missing') records.delete('P3')
    if (access === 'walk') assert.deepEqual(await walk(), range(0, 13).toSpliced(3, 1))
    const { firstOffset, endOffset, count } = load(3)
    assert.deepEqual([firstOffset, endOffset, count], [3, 4, 0])
    assert.deepEqual([state.lostRanges, logger.lines.length], [[{ from: 3, to: 4 }], 1])
  })
})

t.test('a missing directory loses the batches of its group', async (t) => {
  const { walk, state, records } = savedLog(12, 6)
  records.delete('D0')
  t.strictSame([await walk(), state.lostRanges], [range(6, 13), [{ from: 0, to: 6 }]])
  t.strictSame(state.source.directory(state.index.closed.groups[0]), state.index.closed.groups.slice(0, 1))
})

t.test('an I/O error is passed on, and loses nothing', async (t) => {
  const { walk, load, state, trace } = savedLog()
  trace.fail('sync', ioError)
  assertThrows(t, () => load(0), ioError)
  for (const read of ['P1', '[P2,P3]']) {
    trace.fail(read, ioError)
    await assertRejects(t, walk(), ioError)
  }
  t.strictSame(state.lostRanges, [])
})
