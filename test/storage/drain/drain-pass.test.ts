/** Tests which files one pass of the drain writes, and what it does if a log changes in the meantime. */
import { deepStrictEqual, doesNotMatch } from 'node:assert'
import t from 'tap'
import { table } from '../../../storage/leveldb/keys.ts'
import { DrainPass } from '../../../storage/drain/drain-pass.ts'
import { SpaceBudget } from '../../../storage/drain/space-budget.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { systemError } from '../call-trace.ts'
import { reserveWith } from '../failing-disk.ts'
import { compact, horizon, Layouts } from './layouts.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'

/** Runs a pass. Returns the number of batches that it has copied, and the problem. */
async function drained(world, logs, rewrites = 'none', now = 0) {
  let copied = 0
  const parts = {
    ...world,
    turns: new Turns(systemClock),
    budget: async () => new SpaceBudget(await reserveWith(() => world.free).free(), 'none'),
    isStopped: () => world.isStopped === true,
    onWork: (_, { bytes }) => (copied += bytes / 100),
  }
  const pass = new DrainPass(parts, logs, { horizon, rewrites, now })
  while (!pass.isDone) await pass.step()
  return { copied, problem: pass.problem?.kind }
}

const always = ['none', 'all']

/** Checks rows of a layout, the layout after a pass, and the number of batches that the pass copies. */
function checkLayouts(t, rewrites, row) {
  // Files are limited in bytes with an index in memory, or in batches with a saved index.
  const variant = [{}, { fileBytes: 1e6, fileBatches: 4 }].map((limits, i) => ({ limits, rewrites: rewrites.at(-i) }))
  return checkCombinations(t, { row, variant }, async ({ row: [before, after, copied = 0], variant: choice }) => {
    const world = new Layouts()
    Object.assign(world.limits, choice.limits)
    const log = world.log(before, 1)
    if (choice.limits.fileBatches !== undefined) world.index.save(log.state)
    const result = await drained(world, [log], choice.rewrites)
    deepStrictEqual([world.describe(log), result], [after, { copied, problem: undefined }])
  })
}

t.test('old batches move to files of limited size, and only a small file continues with the next segment', (t) =>
  checkLayouts(t, always, [
    ['', ''],
    ['n', 'n'],
    ['jnn', 'D[b]nn', 1],
    ['[bb]n', '[bb]n'],
    ['jjn', 'D[bb]n', 2],
    ['nj', 'nD[b]', 1],
    ['jjjjjj', 'D[bbbb]D[bb]', 6],
    ['jj|jj', 'D[bb]|D[bb]', 4],
    ['j|j|j', 'D[b|b]|D[b]', 3],
    ['j|jjj', 'D[b|b]D[bb]', 4],
    ['j__j', 'D[b__b]', 2],
    ['jjjj^j', '____D[^b]', 1],
    ['j^jj', '_D[^bb]', 2],
  ]),
)

t.test('the drain extends its own file if that has room and directly precedes the batches', (t) =>
  checkLayouts(t, always, [
    ['D[b]jj', 'D[bbb]', 2],
    ['D[bbb]jj', 'D[bbbb]D[b]', 2],
    ['D[bbbb]j', 'D[bbbb]D[b]', 1],
    ['D[b]|j', 'D[b|b]', 1],
    ['D[bb]|j', 'D[bb]|D[b]', 1],
    ['D[b]_j', 'D[b_b]', 1],
    ['D[bbb]_j', 'D[bbb_b]', 1],
    ['D[bb]xxxxj', 'D[bb____b]', 1],
    ['D[b]nj', 'D[b]nD[b]', 1],
    ['D[b]nnnj', 'D[b]nnnD[b]', 1],
    ['[bb]j', '[bb]D[b]', 1],
    ['W[bb]j', 'W[bb]D[b]', 1],
  ]),
)

t.test('small closed files are merged with new batches, up to a quarter above the size limit', (t) =>
  checkLayouts(t, always, [
    ['[b]j', 'D[bb]', 2],
    ['W[b]j', 'D[bb]', 2],
    ['j[b]', 'D[bb]', 2],
    ['j[b]j', 'D[bbb]', 3],
    ['j[b][b]n', 'D[bbb]n', 3],
    ['[b]j[b]', 'D[bbb]', 3],
    ['j[bb]j', 'D[b][bb]D[b]', 2],
    ['jW[b]', 'D[b]W[b]', 1],
    ['j|[b]', 'D[b|b]', 2],
    ['j|[bb]', 'D[b]|[bb]', 1],
    ['jjjj[b][b]', 'D[bbbbb][b]', 5],
    ['D[bbb]j[b][b]', 'D[bbbbb][b]', 2],
  ]),
)

t.test('a stale file is rewritten in any pass if its compacted batches are in the journal', (t) =>
  checkLayouts(t, always, [
    ['[bcb]', 'D[bbb]', 3],
    ['[cb]j', 'D[bbb]', 3],
    ['[bbbbbc]j', 'D[bbbbbb]D[b]', 7],
    ['D[bbb][bc]', 'D[bbbbb]', 2],
    ['D[bbbb][bc]', 'D[bbbb]D[bb]', 2],
    ['[b][cb]', 'D[bbb]', 3],
    ['[b^cb]', '_D[^bb]', 2],
    ['j[x]j', 'D[b_b]', 2],
    ['j[x]n', 'D[b]_n', 1],
  ]),
)

t.test('other stale files are rewritten only on request', async (t) => {
  await checkLayouts(
    t,
    ['none'],
    [
      ['[bxb]', 'S[b_b]'],
      ['[bbx]j', 'S[bb_]D[b]', 1],
      ['j[bbx]', 'D[b]S[bb_]', 1],
    ],
  )
  await checkLayouts(
    t,
    ['all'],
    [
      ['[bxb]', 'D[b_b]', 2],
      ['[xx]n', '__n'],
      ['[b^bb]', '_D[^bb]', 2],
      ['[bx]j', 'D[b_b]', 2],
      ['j[bx]', 'D[bb]_', 2],
      ['[bx][bb][xb]', 'D[b]_[bb]_D[b]', 2],
      ['[bx]|[xb]', 'D[b_|_b]', 2],
      ['[bx]|[xbb]', 'D[b]_|_D[bb]', 3],
      ['[bbbbbx][xb]', 'D[bbbbb]__D[b]', 6],
    ],
  )
})

t.test('a stale file is due if it is half deleted, small, or past the deadline', async (t) => {
  await checkLayouts(
    t,
    ['due'],
    [
      ['[b^bb]', 'S[_^bb]'],
      ['[bxb]', 'S[b_b]'],
      ['[bb^bb]', '__D[^bb]', 2],
      ['[bxxb]', 'D[b__b]', 2],
      ['[b^bb]j', 'S[_^bb]D[b]', 1],
    ],
  )
  const world = new Layouts()
  const [small, large] = [world.log('[b^bb]'), world.log('[b^bbb]')]
  world.limits.smallFileBytes = 300
  const layouts = []
  for (const now of [5000, 5999, 6000]) {
    await drained(world, [small, large], 'due', now)
    layouts.push(`${world.describe(small)} ${world.describe(large)}`)
  }
  t.strictSame(layouts, ['_D[^bb] S[_^bbb]', '_D[^bb] S[_^bbb]', '_D[^bb] _D[^bbb]'])
})

t.test('a pass keeps every batch of a random log, and leaves no old batch and no stale file', async (t) => {
  const random = seeded(chooseSeed())
  const parts = ['j', 'jj', 'j', '_j', '|j', '[b]', 'D[bb]', 'W[b]', '[bc]', '[x]', '[xbx]', '|[bbb]', '[cx]', 'n']
  const layout = range(rounds(12)).map(() =>
    range(8).reduce((text, i) => text + (i === 2 && random.below(3) === 0 ? 'j^' : '') + random.pick(parts), ''),
  )
  await checkCombinations(t, { layout }, async (choice) => {
    const world = new Layouts()
    const log = world.log(choice.layout)
    const content = () => world.describe(log).replace(/[DWS[\]|]/g, '')
    const expected = content().replaceAll('j', 'b')
    await drained(world, [log], 'all')
    deepStrictEqual(content(), expected)
    doesNotMatch(world.describe(log), /S|\[[^\]]*[n[]/)
  })
})

t.test('a file with batches that are not stored yet is neither rewritten nor merged', async (t) => {
  const row = [
    ['W[cb]', 'S[jb]'],
    ['j[b]', 'D[b][b]'],
  ]
  await checkCombinations(t, { row }, async ({ row: [before, after] }) => {
    const world = new Layouts()
    const log = Object.assign(world.log(before), { storedEndOffset: 1 })
    await drained(world, [log], 'all')
    deepStrictEqual(world.describe(log), after)
  })
})

t.test('changes of a log during a copy take precedence over the copy', async (t) => {
  const truncate = (log) => {
    log.generation++
    log.state.truncateIndex(2)
  }
  const row = [
    ['jjj', 'sync 1', truncate, 'jj', []],
    ['jjj', 'write 1 at 0', truncate, 'jj', []],
    ['D[b]jj', 'sync 1', truncate, '[b]j', [100]],
    ['D[b]jj', 'sync 1', ({ state }) => state.raiseStart(1), '_^jj', [100]],
    ['jjj', 'sync 1', ({ state }) => state.raiseStart(1), 'S[_^bb]', [300]],
    ['jjjn', 'sync 1', ({ state }) => state.raiseStart(3), '___^n', [300]],
    ['jjj', 'sync 1', ({ state }) => compact(state, 1), 'S[b_b]', [300]],
    ['jjj', 'sync 1', ({ state }) => compact(state, 1, horizon), 'S[bnb]', [300]],
    ['jjjjn', 'sync 1', ({ state }) => compact(state, 4), 'D[bbbb]_', [400]],
    ['jjj', 'write 1 at 0', (_, world) => (world.isStopped = true), 'jjj', []],
    ['jjj', 'write 1 at 0', (_, world) => world.missing.add(2), 'D[bb?]', [300]],
  ]
  await checkCombinations(t, { row }, async ({ row: [before, moment, change, after, fileSizes] }) => {
    const world = new Layouts()
    const log = world.log(before)
    world.trace.during[moment] = () => change(log, world)
    await drained(world, [log])
    deepStrictEqual([world.describe(log), (await world.disk.list()).map(({ bytes }) => bytes)], [after, fileSizes])
  })
})

t.test(
  'a failed read, a full disk or a lack of descriptors postpones one log, and other errors are fatal',
  async (t) => {
    const choices = {
      call: ['read 1', 'write 1 at 0', 'sync 1'],
      code: ['ENOSPC', 'ENOENT', 'EMFILE', 'ENFILE', 'EIO'],
    }
    await checkCombinations(t, { ...choices, cleanupFails: booleans }, async ({ call, code, cleanupFails }) => {
      const world = new Layouts()
      const logs = [world.log('j'), world.log('jj')]
      world.trace.fail(call, systemError(code))
      if (cleanupFails) world.trace.fail('remove 1', systemError('EIO'))
      const result = await drained(world, logs).catch(({ kind }) => kind)
      const isFatal = code === 'EIO' && call !== 'read 1'
      deepStrictEqual(result, isFatal ? 'io' : { ...result, problem: code === 'ENOSPC' ? 'full' : 'io' })
      deepStrictEqual([world.describe(logs[0]), world.describe(logs[1])], ['j', isFatal ? 'jj' : 'D[bb]'])
      if (!cleanupFails) deepStrictEqual((await world.disk.list()).length, isFatal ? 0 : 1)
    })
  },
)

t.test('a copy never blocks the event loop to read an index page, even if the page has left the cache', async (t) => {
  const world = new Layouts()
  const log = world.log('[bbb]jjj|nnnn')
  world.index.save(log.state)
  world.trace.during['sync names'] = async () => {
    const { state } = world.log('j'.repeat(30))
    world.index.save(state)
    await world.pages.walk(state, 0, () => true)
  }
  await drained(world, [log])
  t.strictSame(world.index.reads.match(/P/g), null)
})

t.test('a corrupt index page no longer refers to the journal after a pass', async (t) => {
  const world = new Layouts()
  const log = world.log('jjjj')
  world.index.save(log.state)
  world.index.records.delete(world.index.keysOf(table.page)[0])
  await drained(world, [log])
  t.strictSame([world.describe(log), log.state.index.oldestPosition], ['___D[b]', Infinity])
})

t.test(
  'a file that is closed while its step is planned is not extended, and a failed cleanup is reported',
  async (t) => {
    const world = new Layouts()
    const logs = [world.log('D[bb]j'), world.log('')]
    logs[1].state.index.add(0, 1, horizon, 100, 0, 0)
    logs[1].trim = async () => logs[0].state.files.markStale(0, 1)
    await drained(world, logs)
    t.equal(world.describe(logs[0]), 'S[bb]D[b]')

    const log = world.log('j')
    world.trace.during['read 1'] = () => log.generation++
    world.trace.fail('remove 3', systemError('EIO'))
    t.equal((await drained(world, [log])).problem, 'io')
  },
)

t.test('a file that is being merged gets no more direct writes', async (t) => {
  const world = new Layouts()
  const log = world.log('W[b]j')
  world.free = 0
  await drained(world, [log])
  t.equal(world.describe(log), '[b]j')
})

t.test('a copy that does not fit on the disk is not retried in parts, and leaves the index alone', async (t) => {
  await checkCombinations(t, { layout: ['jjj', '[bbbx]'] }, async ({ layout }) => {
    const world = new Layouts()
    const log = world.log(layout)
    const { version } = log.state.index
    world.free = (4 << 20) + 8192 + 200
    deepStrictEqual(
      [await drained(world, [log], 'all'), log.state.index.version],
      [{ copied: 0, problem: 'full' }, version],
    )
  })
})

t.test('a copy does not restore a batch whose removal was saved in the meantime', async (t) => {
  const world = new Layouts()
  const log = world.log('jjjjnnnn', 1)
  world.trace.during['sync 1'] = () => {
    compact(log.state, 1)
    world.index.save(log.state)
  }
  await drained(world, [log])
  t.equal(world.describe(log), 'S[b_bb]nnnn')
})
