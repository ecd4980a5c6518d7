/** Tests that acks=all waits end when the high watermark advances, on an error, or on a timeout. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { AckWaits } from '../../../../lib/node/broker/produce/ack-waits.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { chooseSeed, rounds, seeded } from '../../../support/seed.ts'

t.test('a delayed produce completes exactly once: on replication, on timeout or on an error', async (t) => {
  const clock = new SimulatedClock()
  const waits = new AckWaits(clock)
  const answers: string[] = []
  const add = (name: string, endOffset: number, timeoutMs: number): void =>
    waits.add(endOffset, timeoutMs, (error) => answers.push(`${name} ${error}`))
  add('a', 5, 100)
  add('b', 3, 100)
  add('c', 9, 50)
  add('d', 9, 200)
  waits.end('NONE', 5)
  t.strictSame(answers, ['b NONE', 'a NONE'], 'in the order of the log')
  t.equal(clock.timers, 1, 'all waits share a timer')
  clock.advance(50)
  t.strictSame(answers.slice(2), ['c REQUEST_TIMED_OUT'])
  add('e', 10, 100)
  clock.advance(99)
  t.equal(answers.length, 3, 'the deadlines of ended waits have no effect')
  clock.advance(1)
  waits.endAll('NOT_LEADER_OR_FOLLOWER')
  t.strictSame(answers.slice(3), ['e REQUEST_TIMED_OUT', 'd NOT_LEADER_OR_FOLLOWER'])
  t.equal(clock.timers, 0)
  add('negative', 1, -5)
  clock.advance(0)
  t.equal(answers[5], 'negative REQUEST_TIMED_OUT')
})

t.test('waits end like the entries of a sorted list, in which each has its own deadline', async (t) => {
  const random = seeded(chooseSeed())
  const clock = new SimulatedClock()
  const waits = new AckWaits(clock)
  const [ended, expected] = [[], []]
  let pending = []
  const expectEnd = (error, isEnded) => {
    expected.push(...pending.filter(isEnded).map(({ id }) => `${id} ${error}`))
    pending = pending.filter((wait) => !isEnded(wait))
  }
  const add = (offset, id) => {
    const timeoutMs = random.below(12)
    waits.add(offset, timeoutMs, (error) => ended.push(`${id} ${error}`))
    pending = [...pending, { id, offset, deadline: clock.monotonic() + timeoutMs }].sort((a, b) => a.offset - b.offset)
  }
  const advance = (ms) => {
    clock.advance(ms)
    expectEnd('REQUEST_TIMED_OUT', ({ deadline }) => deadline <= clock.monotonic())
  }
  const end = (offset) => {
    waits.end('NONE', offset)
    expectEnd('NONE', (wait) => wait.offset <= offset)
  }
  const endAbove = (offset) => {
    waits.endAbove('KAFKA_STORAGE_ERROR', offset)
    expectEnd('KAFKA_STORAGE_ERROR', (wait) => wait.offset > offset)
  }
  const endAll = () => {
    waits.endAll('NOT_LEADER_OR_FOLLOWER')
    expectEnd('NOT_LEADER_OR_FOLLOWER', () => true)
  }
  for (let step = 0; step < 1000 * rounds(3); step++) {
    random.pick([add, add, add, add, add, advance, advance, advance, end, endAbove, endAll])(random.below(5), step)
    deepStrictEqual([ended.splice(0), clock.timers <= 1], [expected.splice(0), true], `step ${step}`)
  }
  add(0, 'last')
  advance(12)
  t.strictSame([ended, clock.timers], [expected, 0], 'an idle partition has no timer')
})
