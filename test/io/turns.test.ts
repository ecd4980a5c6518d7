/** Tests the budget for client work. The clock advances only by the time that each step claims to take. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { Turns } from '../../lib/io/turns.ts'
import { AppendTurns } from '../../lib/node/broker/produce/append-turns.ts'
import { forEachStep } from '../../lib/common/steps.ts'
import { SerialJobs } from '../../lib/io/serial-jobs.ts'
import { range } from '../support/range.ts'

class Loop {
  nowMs = 0
  readonly turns = new Turns({ monotonic: () => this.nowMs })
  readonly ran = []

  work(name, ms: number): void {
    this.nowMs += ms
    this.ran.push(name)
  }

  /** Runs the event loop until `count` steps have run, and returns the time that the longest turn took. */
  async longestTurnUntil(count: number): Promise<number> {
    let longestMs = 0
    for (let turns = 0; this.ran.length < count; turns++) {
      if (turns > 10 * count) throw new Error(`only ${this.ran.length} of ${count} steps have run`)
      const began = this.nowMs
      await turn()
      longestMs = Math.max(longestMs, this.nowMs - began)
    }
    return longestMs
  }
}

t.test('work runs immediately while the budget lasts, and the rest runs in order in short turns', async (t) => {
  const loop = new Loop()
  for (const id of range(500)) {
    loop.turns.run('Metadata', () => loop.work(id, 1))
    await Promise.resolve()
  }
  t.ok(loop.nowMs > 0 && loop.nowMs <= 20, `${loop.nowMs} ms ran immediately`)
  t.ok((await loop.longestTurnUntil(500)) <= 20, 'later turns are short too')
  t.strictSame(loop.ran, range(500))
})

t.test('the callers that one promise releases, and their further callbacks, do not run in one turn', async (t) => {
  const loop = new Loop()
  const shared = Promise.resolve()
  for (const id of range(500))
    void (async () => {
      await shared
      await loop.turns.next('Metadata')
      for (const _ of range(20)) await Promise.resolve()
      loop.work(id, 1)
    })()
  t.ok((await loop.longestTurnUntil(500)) <= 20)
  t.strictSame(loop.ran, range(500))
})

t.test('the callbacks of an async handler count against the budget', async (t) => {
  const loop = new Loop()
  loop.turns.run('Metadata', () => {
    loop.turns.includeCallbacks()
    void (async () => {
      for (const _ of range(20)) await Promise.resolve()
      loop.work('rest', 100)
    })()
  })
  await turn()
  t.equal(loop.turns.mayRun('Produce'), false)
  t.strictSame(loop.turns.takeLongest(), { kind: 'Metadata', remote: undefined, durationMs: 100 })
})

t.test('a storm of one kind delays another kind by less than a turn, and both share the time', async (t) => {
  const loop = new Loop()
  for (const _ of range(1000)) loop.turns.defer('Metadata', () => loop.work('metadata', 1))
  for (const _ of range(1000)) loop.turns.defer('Heartbeat', () => loop.work('heartbeat', 0.125))
  await loop.longestTurnUntil(2000)
  t.ok(loop.ran.indexOf('heartbeat') < 10, 'the first heartbeat waits for a few requests')
  const before = loop.ran.slice(0, loop.ran.lastIndexOf('heartbeat')).filter((name) => name === 'metadata').length
  t.ok(before > 100 && before < 150, `the 125 ms of heartbeats alternated with ${before} ms of the storm`)
})

t.test('a long job runs in slices, and at least one step runs in each turn however slow it is', async (t) => {
  for (const stepMs of [0.5, 30]) {
    const loop = new Loop()
    const done = loop.turns.complete(
      'job',
      forEachStep(range(200), (id) => loop.work(id, stepMs)),
    )
    t.ok((await loop.longestTurnUntil(200)) <= Math.max(20, stepMs), `steps of ${stepMs} ms`)
    await done
    t.strictSame(loop.ran, range(200))
  }
})

t.test('the appends of each connection keep their order, and a large request does not delay a small one', async (t) => {
  const loop = new Loop()
  const appends = new AppendTurns(loop.turns, (name) => loop.work(name, 1))
  const [large, small] = [{}, {}]
  appends.start(large, range(300))
  appends.start(large, [300, 301])
  appends.start(small, ['small'])
  t.ok((await loop.longestTurnUntil(303)) <= 20)
  t.ok(loop.ran.indexOf('small') < 20)
  t.strictSame(
    loop.ran.filter((name) => name !== 'small'),
    range(302),
  )
})

t.test('an urgent job gets a part of every turn, however much client work is waiting', async (t) => {
  const loop = new Loop()
  for (const kind of range(50))
    for (const _ of range(100)) loop.turns.defer(`API ${kind}`, () => loop.work('client', 1))
  const done = loop.turns.hurry(
    'failover',
    forEachStep(range(100), () => loop.work('urgent', 1)),
  )
  t.ok((await loop.longestTurnUntil(5100)) <= 20)
  await done
  t.ok(loop.ran.lastIndexOf('urgent') < 150, `100 ms of urgent work ended after ${loop.ran.lastIndexOf('urgent')} ms`)
})

t.test('serial jobs never overlap, urgent ones go first, and a failed job does not stop the others', async (t) => {
  const loop = new Loop()
  const jobs = new SerialJobs(loop.turns)
  const job = (name, count) => forEachStep(range(count), () => loop.work(name, 1))
  t.equal(jobs.run('job', job('short', 1)), undefined, 'a short job needs no promise')
  const failing = forEachStep([0], () => JSON.parse('{'))
  const results = Promise.allSettled([
    jobs.run('job', job('long', 30)),
    jobs.run('job', failing),
    ...range(100).map(() => jobs.run('job', job('normal', 1))),
    jobs.run('job', job('urgent', 30), 'urgent'),
  ])
  t.ok((await loop.longestTurnUntil(161)) <= 20)
  t.strictSame(loop.ran, [
    'short',
    ...Array(30).fill('long'),
    ...Array(30).fill('urgent'),
    ...Array(100).fill('normal'),
  ])
  t.strictSame(
    (await results).flatMap(({ status }, index) => (status === 'rejected' ? [index] : [])),
    [1],
  )
})

t.test('async background jobs share one budget, which includes their work after an await', async (t) => {
  const loop = new Loop()
  for (const kind of range(30).map(String))
    void (async () => {
      await turn()
      for (const id of range(20)) {
        if (loop.turns.mustYield(kind)) await loop.turns.next(kind)
        await Promise.resolve()
        loop.work(id, 1)
      }
    })()
  t.ok((await loop.longestTurnUntil(600)) <= 20)
})

t.test('while connections are being accepted, each turn runs one step', async (t) => {
  const loop = new Loop()
  for (const id of range(30)) loop.turns.defer('Fetch', () => loop.work(id, 1))
  for (const _ of range(5)) {
    loop.turns.acceptedConnection()
    await turn()
  }
  t.strictSame(loop.ran, range(5))
  t.ok((await loop.longestTurnUntil(30)) > 1, 'later turns have their full budget')
})
