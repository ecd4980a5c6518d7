/** Tests how committed entries are replayed: in order, in bounded slices, and with notifications. */
import { deepStrictEqual, ok } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { EntryCache } from '../../../lib/node/quorum/entry-cache.ts'
import { MetadataLoader } from '../../../lib/node/quorum/metadata-loader.ts'
import { encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { assertMatch } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { watch } from './fake-replica.ts'
import { Turns } from '../../../lib/io/turns.ts'

const noOp = encodeRecords([{ type: 'noOp' }])
const imageAt = (endOffset) => ({ ...emptyImage, endOffset, epoch: 1 })
const { delta: ownDelta } = replay(emptyImage, [{ epoch: 1, records: [] }])
const closed = new Error('closed')

/** Creates a loader. The source of each entry is 'own' (proposed here), 'cache' or 'store'. */
function loaderOf(sources, { bytes = noOp, pageLength = 1000, ...overrides } = {}) {
  const [cache, clock] = [new EntryCache(Infinity), new SimulatedClock()]
  for (const [offset, source] of sources.entries()) {
    const replayed = source === 'own' ? { image: imageAt(offset + 1), delta: ownDelta } : undefined
    if (source !== 'store') cache.put(offset, { epoch: 1, bytes, replayed })
  }
  const seen = { reads: [], runs: [], failures: [] }
  const read = async (from) => {
    seen.reads.push(from)
    return sources.slice(from, from + pageLength).map(() => ({ epoch: 1, bytes }))
  }
  const deps = {
    store: { read },
    cache,
    turns: new Turns(clock),
    epochAt: () => 1,
    onReplayed: (...run) => seen.runs.push(run),
    onFailure: (error) => seen.failures.push(error),
    ...overrides,
  }
  return { loader: new MetadataLoader(deps, emptyImage), cache, clock, ...seen }
}

t.test('exactly the committed entries are replayed, and each wait ends when its offset is reached', async (t) => {
  const random = seeded(chooseSeed())
  const reached = new Set()
  for (let round = 0; round < rounds(40); round++) {
    const sources = Array.from({ length: 40 }, () => random.pick(['own', 'own', 'cache', 'store']))
    const { loader, cache, clock, runs, failures } = loaderOf(sources, { pageLength: 1 + random.below(6) })
    const [waits, notified] = [[], []]
    let [end, snapshots] = [0, 0]
    loader.subscribe((delta, image) => notified.push({ delta, endOffset: image.endOffset }))
    loader.subscribe(() => failures.push('called after unsubscribing'))()
    while (end < 35) {
      const offset = Math.max(0, end + random.below(8) - 2)
      const { done, cancel } = loader.whenReplayed(offset + 1)
      const wait = { offset: offset + 1, watched: watch(done), isCancelled: false }
      waits.push(wait)
      if (random.below(4) === 0) {
        cancel()
        wait.isCancelled = wait.offset > end
      }
      const isSnapshot = random.below(5) === 0
      if (isSnapshot) loader.install(imageAt(offset))
      else loader.commitTo(offset)
      if (isSnapshot && offset > end) snapshots++
      await clock.pass(0)
      let from = end
      for (const { delta, endOffset } of notified.splice(0)) {
        const own = sources.slice(from, endOffset).filter((source) => source === 'own').length
        ok(endOffset > from)
        deepStrictEqual(delta.isSnapshot === true, isSnapshot)
        if (!isSnapshot) deepStrictEqual(own, delta === ownDelta ? 1 : 0, 'an own entry is not decoded again')
        if (!isSnapshot) deepStrictEqual(cache.get(from, 1)?.replayed, undefined, 'the cache releases its image')
        reached.add(isSnapshot ? 'snapshot' : sources[from])
        from = endOffset
      }
      end = Math.max(end, offset)
      deepStrictEqual(
        { notified: from, replayed: loader.image.endOffset, failures },
        { notified: end, replayed: end, failures: [] },
      )
      for (const one of waits)
        deepStrictEqual(one.watched.result, one.offset <= end && !one.isCancelled ? undefined : 'pending')
    }
    deepStrictEqual(runs.filter(([count, bytes]) => count === 0 && bytes === 0).length, snapshots)
    loader.close(closed)
    await turn()
    for (const one of waits) if (one.offset > end && !one.isCancelled) deepStrictEqual(one.watched.result, closed)
  }
  t.strictSame([...reached].sort(), ['cache', 'own', 'snapshot', 'store'])
})

t.test('a backlog is replayed over several turns, and a closed loader does not continue', async (t) => {
  let replayed = 0
  const turns = new Turns({ monotonic: () => replayed })
  const { loader } = loaderOf(Array(100).fill('own'), { turns, onReplayed: () => replayed++ })
  loader.commitTo(100)
  const afterOneTurn = loader.image.endOffset
  await turn()
  const afterTwoTurns = loader.image.endOffset
  t.ok(0 < afterOneTurn && afterOneTurn < afterTwoTurns && afterTwoTurns < 50, `${afterOneTurn}, ${afterTwoTurns}`)
  loader.close(closed)
  await turn()
  t.equal(loader.image.endOffset, afterTwoTurns)
})

t.test('later entries and waiting requests wait for a listener that needs several turns', async (t) => {
  const { loader, failures } = loaderOf(['own', 'own', 'own'])
  const listeners = []
  loader.subscribe(() => new Promise((resolve, reject) => listeners.push({ resolve, reject })))
  loader.commitTo(3)
  const first = watch(loader.whenReplayed(1).done)
  await turn()
  t.strictSame({ replayed: loader.image.endOffset, wait: first.result }, { replayed: 1, wait: 'pending' })
  listeners[0].resolve()
  await turn()
  t.strictSame({ replayed: loader.image.endOffset, wait: first.result }, { replayed: 2, wait: undefined })
  const bug = new Error('bug')
  listeners[1].reject(bug)
  await turn()
  t.strictSame({ replayed: loader.image.endOffset, failures }, { replayed: 2, failures: [bug] })
})

t.test('a snapshot that is installed while an entry is being decoded is not overwritten', async (t) => {
  const { loader, failures } = loaderOf(['cache', 'cache'], { turns: new Turns({ monotonic: () => 0 }, 0) })
  loader.commitTo(2)
  loader.install(imageAt(9))
  for (let turns = 0; turns < 20; turns++) await turn()
  t.strictSame({ replayed: loader.image.endOffset, failures }, { replayed: 9, failures: [] })
})

t.test('a page of the store is read once, however many commits it serves', async (t) => {
  const { loader, reads } = loaderOf(Array(9).fill('store'), { pageLength: 4 })
  for (let end = 1; end <= 9; end++) {
    loader.commitTo(end)
    loader.commitTo(end)
    await turn()
  }
  t.strictSame({ replayed: loader.image.endOffset, reads }, { replayed: 9, reads: [0, 4, 8] })
})

t.test('a listener may commit more entries, or close the loader', async (t) => {
  await checkCombinations(t, { closes: booleans }, ({ closes }) => {
    const { loader } = loaderOf(['cache', 'own', 'cache'])
    const ends = []
    loader.subscribe(() => (closes ? loader.close(closed) : loader.commitTo(3)))
    loader.subscribe((_, image) => ends.push(image.endOffset))
    loader.commitTo(closes ? 2 : 1)
    loader.commitTo(3)
    deepStrictEqual(ends, closes ? [1] : [1, 2, 3])
  })
})

t.test('an entry that cannot be decoded stops the loader', async (t) => {
  const { loader, failures } = loaderOf(['cache'], { bytes: Buffer.of(8, 127) })
  loader.commitTo(1)
  loader.commitTo(1)
  assertMatch(t, failures, [{ name: 'UnknownFormatError' }])
})

t.test('a failed or empty read is reported, unless the loader was closed in the meantime', async (t) => {
  const cases = [
    { read: () => Promise.reject(new Error('EIO')), message: /EIO/ },
    { read: async () => [], message: /entry 0 of epoch 1 is missing/ },
  ]
  for (const { read, message } of cases)
    for (const closes of booleans) {
      const { loader, failures } = loaderOf(['store'], { store: { read } })
      loader.commitTo(1)
      if (closes) loader.close(closed)
      await turn()
      assertMatch(t, failures, closes ? [] : [{ message }])
    }
})

t.test('closing causes no unhandled rejection for a wait that its caller has abandoned', async (t) => {
  const { loader } = loaderOf([])
  const { done } = loader.whenReplayed(1)
  loader.close(closed)
  await turn()
  t.equal(await done.catch((error) => error), closed)
})
