/** Tests which files one round of the drain writes, in which order, and what it does if a log changes meanwhile. */
import { deepStrictEqual, doesNotMatch, throws } from 'node:assert'
import t from 'tap'
import { retain, takeBuffer } from '../../../lib/common/buffer-pool.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { DrainRound } from '../../../storage/segments/drain-round.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { range, systemError } from '../call-trace.ts'
import { batchAt, compact, horizon, Layouts } from './layouts.ts'

/** Runs a round. Returns the number of batches that each step has moved, the bytes copied, and the problem. */
async function drained(world, logs, rewritesStale = false) {
  let copied = 0
  const parts = { ...world, isStopped: () => world.isStopped === true, onCopied: (bytes) => (copied += bytes) }
  const round = new DrainRound(parts, logs, { horizon, rewritesStale })
  const steps = []
  while (!round.isDone) steps.push(await round.step())
  return { steps: steps.filter((moved) => moved > 0), copied, problem: round.problem?.kind }
}

/** Checks rows of a layout, the layout after a round, and the number of batches that each step copies. */
function checkLayouts(t, rewritesStale, row) {
  // Files are limited in bytes with an index in memory, or in batches with a saved index.
  const variants = [{}, { fileBytes: 1e6, fileBatches: 4 }].map((limits, i) => ({
    limits,
    rewritesStale: rewritesStale.at(-i),
  }))
  return checkCombinations(
    t,
    { row, variant: variants },
    async ({ row: [before, after, ...steps], variant: choice }) => {
      const world = new Layouts()
      Object.assign(world.limits, choice.limits)
      const log = world.log(before, 1)
      if (choice.limits.fileBatches !== undefined) world.index.save(log.state)
      const result = await drained(world, [log], choice.rewritesStale)
      const copied = 100 * steps.reduce((sum, moved) => sum + moved, 0)
      deepStrictEqual([world.describe(log), result], [after, { steps, copied, problem: undefined }])
      deepStrictEqual(log.revision > 0, before.replaceAll('x', '_') !== after.replace('S', ''))
      deepStrictEqual(log.trims, 1)
    },
  )
}

t.test('old batches move to files of limited size, each of which belongs to one segment', (t) =>
  checkLayouts(t, booleans, [
    ['', ''],
    ['n', 'n'],
    ['jnn', 'D[b]nn', 1],
    ['[bb]n', '[bb]n'],
    ['jjn', 'D[bb]n', 2],
    ['nj', 'nD[b]', 1],
    ['jjjjjj', 'D[bbbb]D[bb]', 4, 2],
    ['jj|jj', 'D[bb]|D[bb]', 2, 2],
    ['j|j|j', 'D[b]|D[b]|D[b]', 1, 1, 1],
    ['j__j', 'D[b__b]', 2],
    ['jjjj^j', '____D[^b]', 1],
    ['j^jj', '_D[^bb]', 2],
  ]),
)

t.test('the drain extends its own file if that has room and directly precedes the batches', (t) =>
  checkLayouts(t, booleans, [
    ['D[b]jj', 'D[bbb]', 2],
    ['D[bbb]jj', 'D[bbbb]D[b]', 1, 1],
    ['D[bbbb]j', 'D[bbbb]D[b]', 1],
    ['D[b]|j', 'D[b]|D[b]', 1],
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
  checkLayouts(t, booleans, [
    ['[b]j', 'D[bb]', 2],
    ['W[b]j', 'D[bb]', 2],
    ['j[b]', 'D[bb]', 2],
    ['j[b]j', 'D[bbb]', 3],
    ['j[b][b]n', 'D[bbb]n', 3],
    ['[b]j[b]', 'D[bbb]', 3],
    ['j[bb]j', 'D[b][bb]D[b]', 1, 1],
    ['jW[b]', 'D[b]W[b]', 1],
    ['j|[b]', 'D[b]|[b]', 1],
    ['jjjj[b][b]', 'D[bbbbb][b]', 5],
    ['D[bbb]j[b][b]', 'D[bbbbb][b]', 2],
  ]),
)

t.test('a stale file is rewritten in any round if its compacted batches are in the journal', (t) =>
  checkLayouts(t, booleans, [
    ['[bcb]', 'D[bbb]', 3],
    ['[cb]j', 'D[bbb]', 3],
    ['[bbbbbc]j', 'D[bbbbbb]D[b]', 6, 1],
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
    [false],
    [
      ['[bxb]', 'S[b_b]'],
      ['[bx]j', 'S[b_]D[b]', 1],
      ['j[bx]', 'D[b]S[b_]', 1],
    ],
  )
  await checkLayouts(
    t,
    [true],
    [
      ['[bxb]', 'D[b_b]', 2],
      ['[xx]n', '__n'],
      ['[b^bb]', '_D[^bb]', 2],
      ['[bx]j', 'D[b_b]', 2],
      ['j[bx]', 'D[bb]_', 2],
      ['[bx][bb][xb]', 'D[b]_[bb]_D[b]', 1, 1],
      ['[bx]|[xb]', 'D[b]_|_D[b]', 1, 1],
      ['[bbbbx][xb]', 'D[bbbb]__D[b]', 4, 1],
    ],
  )
})

t.test('a round keeps every batch of a random log, and leaves no old batch and no stale file', async (t) => {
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
    await drained(world, [log], true)
    deepStrictEqual(content(), expected)
    doesNotMatch(world.describe(log), /S|\[[^\]]*[|n[]/)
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
    await drained(world, [log], true)
    deepStrictEqual(world.describe(log), after)
  })
})

t.test('a copy is read in parts, and is flushed before the log refers to it', async (t) => {
  const copying = async (layout) => {
    const world = new Layouts()
    const log = world.log(layout)
    log.trim = () => world.trace.call('trim')
    log.relocated = () => world.trace.note('relocated')
    return (await world.trace.of(drained(world, [log]))).join(', ')
  }
  t.equal(
    await copying('jjj'),
    'trim, read 2, write 1 at 0, read 1, write 1 at 200, sync 1, sync names, relocated, done',
  )
  t.equal(await copying('D[b]j'), 'trim, read 1, write 1 at 100, sync 1, relocated, done')
})

t.test('changes of a log during a copy take precedence over the copy', async (t) => {
  const truncate = (log) => {
    log.generation++
    log.state.truncateIndex(2)
  }
  const row = [
    ['jjj', 'sync 1', truncate, 'jj', 'sync 1, sync names, remove 1'],
    ['jjj', 'read 2', truncate, 'jj', 'read 2, remove 1'],
    ['D[b]jj', 'sync 1', truncate, '[b]j', 'sync 1, shorten 1 to 100, sync 1'],
    ['D[b]jj', 'sync 1', ({ state }) => state.raiseStart(1), '_^jj', 'sync 1, shorten 1 to 100, sync 1'],
    ['jjj', 'sync 1', ({ state }) => state.raiseStart(1), 'S[_^bb]', 'sync 1, sync names'],
    ['jjjn', 'sync 1', ({ state }) => state.raiseStart(3), '___^n', 'sync 1, sync names'],
    ['jjj', 'sync 1', ({ state }) => compact(state, 1), 'S[b_b]', 'sync 1, sync names'],
    ['jjj', 'sync 1', ({ state }) => compact(state, 1, horizon), 'S[bnb]', 'sync 1, sync names'],
    ['jjjjn', 'sync 1', ({ state }) => compact(state, 4), 'D[bbbb]_', 'sync 1, sync names'],
    ['jjj', 'read 2', (_, world) => (world.isStopped = true), 'jjj', 'read 2, remove 1'],
    ['jjj', 'read 2', (_, world) => world.missing.add(1), 'D[b?b]', 'sync 1, sync names'],
  ]
  await checkCombinations(t, { row }, async ({ row: [before, moment, change, after, lastCalls] }) => {
    const world = new Layouts()
    const log = world.log(before)
    world.trace.during[moment] = () => change(log, world)
    const calls = await world.trace.of(drained(world, [log]))
    const expected = [...lastCalls.split(', '), 'done']
    deepStrictEqual([world.describe(log), calls.slice(-expected.length)], [after, expected])
  })
})

t.test('a log that is truncated or deleted during the planning is left alone', async (t) => {
  const truncate = (log) => log.generation++
  const row = [
    [truncate, 1],
    [truncate, 2],
    [(log) => (log.state.dropped = true), 1],
  ]
  await checkCombinations(t, { row }, async ({ row: [change, walk] }) => {
    const world = new Layouts()
    const [log, { pages }] = [world.log('jj'), world]
    let walks = 0
    world.pages = { walk: (...args) => pages.walk(...args).then(() => ++walks === walk && change(log)) }
    deepStrictEqual([await world.trace.of(drained(world, [log])), walks], [['done'], walk])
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
      const logs = [world.log('j|j'), world.log('jj')]
      world.trace.fail(call, systemError(code))
      if (cleanupFails) world.trace.fail('remove 1', systemError('EIO'))
      const result = await drained(world, logs).catch(({ kind }) => kind)
      const isFatal = code === 'EIO' && call !== 'read 1'
      deepStrictEqual(result, isFatal ? 'io' : { ...result, steps: [2], problem: code === 'ENOSPC' ? 'full' : 'io' })
      deepStrictEqual([world.describe(logs[0]), world.describe(logs[1])], ['j|j', isFatal ? 'jj' : 'D[bb]'])
      if (!cleanupFails) deepStrictEqual((await world.disk.list()).length, isFatal ? 0 : 1)
    })
  },
)

t.test('a step leaves 4 MiB free for the index, and counts 8 KiB of overhead for each file', async (t) => {
  await checkCombinations(t, { files: [1, 2], spare: [-1, 0] }, async ({ files, spare }) => {
    const world = new Layouts()
    world.free = (4 << 20) + files * (8192 + 100) + spare
    const { copied, problem } = await drained(world, [world.log('j'), world.log('j')])
    deepStrictEqual([copied, problem], [100 * (files + spare), files + spare < 2 ? 'full' : undefined])
  })
})

t.test('a step is limited in bytes and logs, and begins with the logs that have the oldest batches', async (t) => {
  const world = new Layouts()
  const order = []
  const logs = ['__jj', 'jj', '___j', '_jj'].map((layout) =>
    Object.assign(world.log(layout), { relocated: () => order.push(layout) }),
  )
  t.strictSame((await drained(world, logs)).steps, [4, 3])
  t.strictSame([order.slice(0, 2).sort(), order.slice(2).sort()].flat(), ['_jj', 'jj', '___j', '__jj'])

  const many = new Layouts()
  many.limits.copyBytes = 1e6
  const idle = range(255).map(() => many.log('j'))
  for (const log of idle) log.trim = async () => log.state.raiseStart(1)
  t.strictSame((await drained(many, [...idle, many.log('j'), many.log('jj')])).steps, [1, 2])
})

t.test('a copy reads only the index pages that it changes, once and without blocking', async (t) => {
  const row = [
    ['[bbb][bbb]|jjj|nnnn', 'pp'],
    ['[bbb]jjj|nnnn', 'pp'],
  ]
  await checkCombinations(t, { row }, async ({ row: [layout, reads] }) => {
    const world = new Layouts()
    const log = world.log(layout)
    world.index.save(log.state)
    // Other logs displace the pages from the cache during the copy.
    world.trace.during['sync names'] = async () => {
      const { state } = world.log('j'.repeat(30))
      const { reads: before } = world.index
      world.index.save(state)
      await world.pages.walk(state, 0, () => true)
      world.index.reads = before
    }
    await drained(world, [log])
    deepStrictEqual(world.index.reads.replace(/d/gi, ''), reads)
  })
})

t.test('a corrupt index page no longer refers to the journal after a round', async (t) => {
  const world = new Layouts()
  const log = world.log('jjjj')
  world.index.save(log.state)
  world.index.records.delete(world.index.keysOf(table.page)[0])
  await drained(world, [log])
  t.strictSame([world.describe(log), log.state.index.oldestPosition], ['___D[b]', Infinity])
})

t.test('adjacent batches are written as one buffer without blocking, and then return to the pool', async (t) => {
  const world = new Layouts()
  world.limits.copyBytes = 1000
  const memory = takeBuffer(16 << 10)
  Buffer.concat([0, 1, 2, 2].map(batchAt)).copy(memory)
  for (const _ of range(2)) retain(memory)
  world.batches.read = async () => [0, 100, 300].map((at) => memory.subarray(at, at + 100))
  const log = world.log('jjj')
  await drained(world, [log])
  t.strictSame([world.describe(log), world.lastWrite], ['D[bbb]', { parts: 2, now: false }])
  throws(() => retain(memory), /released/)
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
      [await drained(world, [log], true), log.state.index.version],
      [{ steps: [], copied: 0, problem: 'full' }, version],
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
  t.strictSame([world.describe(log), world.lastWrite.now], ['S[b_bb]nnnn', false])
})
