/** Timers in random histories, compared with a simple model. */
import { test } from 'tap'
import { type Timer, Timers } from '../../../lib/node/coordinator/timers.ts'
import { collectGarbage } from '../../support/memory.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'

interface Plain {
  timer: Timer
  deadlineMs: number
  isDone: boolean
  /** Whether the timer was replaced by `move`. */
  isMoved: boolean
}

void test('each timer runs exactly once, at its deadline and in deadline order', (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  const timers = new Timers<number[]>()
  const plain: Plain[] = []
  let now = 0
  const open = (): Plain[] => plain.filter((one) => !one.isDone)
  const start = (deadlineMs: number): void => {
    const number = plain.length
    const one: Plain = {
      timer: timers.start(deadlineMs, (ran) => void ran.push(number)),
      deadlineMs,
      isDone: false,
      isMoved: false,
    }
    plain.push(one)
  }
  const oneStep = (): boolean => {
    const one = plain[random.below(plain.length + 1)]
    const deadlineMs = now + random.below(50) - 5
    switch (random.below(6)) {
      case 0:
      case 1:
        start(deadlineMs)
        break
      case 2:
        if (!one || one.isMoved) break
        timers.cancel(one.timer) // no effect on a timer that has already run
        one.isDone = true
        break
      case 3:
        if (!one || one.isDone) break
        timers.postpone(one.timer, deadlineMs)
        one.deadlineMs = Math.max(one.deadlineMs, deadlineMs)
        break
      case 4: {
        if (!one || one.isDone) break
        const number = plain.length
        one.isDone = one.isMoved = true
        const deadline = Math.max(deadlineMs, 0)
        plain.push({
          timer: timers.move(one.timer, deadline, (ran) => void ran.push(number)),
          deadlineMs: deadline,
          isDone: false,
          isMoved: false,
        })
        break
      }
      default: {
        now += random.below(10)
        const due = open().filter((two) => two.deadlineMs <= now)
        const ran: number[] = []
        timers.runDue(now, 1000, ran)
        if (ran.length !== due.length) return false
        for (const two of due) two.isDone = true
      }
    }
    const next = Math.min(...open().map((two) => two.deadlineMs))
    return timers.nextMs === (next === Infinity ? undefined : next)
  }
  let steps = 0
  while (steps < 5000 && oneStep()) steps++
  t.equal(steps, 5000, 'all steps match the model')

  const order: number[] = []
  const few = new Timers<undefined>()
  for (const deadlineMs of [30, 10, 20, 10]) few.start(deadlineMs, () => void order.push(deadlineMs))
  few.runDue(30, 2, undefined)
  t.strictSame(order, [10, 10], 'at most the given number of timers run')
  t.equal(few.nextMs, 20, 'the remaining timers are still due')
  few.runDue(30, 9, undefined)
  t.strictSame(order, [10, 10, 20, 30], 'the earliest timer runs first')
  t.end()
})

void test('cancelled timers release their memory and are removed from the heap', async (t) => {
  const timers = new Timers<undefined>()
  const held: WeakRef<object>[] = []
  const startWith = (member: object): Timer => timers.start(300_000, () => void Object.keys(member))
  const comeAndGo = (isCancelled: boolean): void => {
    const member = { metadata: Buffer.alloc(1000) }
    held.push(new WeakRef(member))
    const timer = startWith(member)
    if (isCancelled) timers.cancel(timer)
    else timers.move(timer, 10, () => undefined)
  }
  for (let i = 0; i < 10; i++) comeAndGo(i % 2 === 0)
  await new Promise<void>((resolve) => {
    setImmediate(resolve)
  })
  collectGarbage()
  t.equal(
    held.filter((one) => one.deref() !== undefined).length,
    0,
    "the members' memory is freed long before the deadlines",
  )

  const ran: number[] = []
  for (let i = 0; i < 100; i++) timers.start(1000 - i, () => void ran.push(i))
  for (let i = 0; i < 10_000; i++) timers.cancel(timers.start(200_000 + i, () => undefined))
  t.ok(timers.size < 400, `${timers.size} entries of 110 timers`)
  timers.runDue(2000, 1000, undefined)
  t.strictSame(
    ran,
    Array.from({ length: 100 }, (_, i) => 99 - i),
    'the remaining timers run in order',
  )
  t.equal(timers.nextMs, undefined)
})
