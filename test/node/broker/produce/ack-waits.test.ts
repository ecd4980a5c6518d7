/** Tests that acks=all waits end when the high watermark advances, on an error, or on a timeout. */
import t from 'tap'
import { AckWaits } from '../../../../lib/node/broker/produce/ack-waits.ts'
import { HeldClock } from '../fixture.ts'

t.test('a delayed produce completes exactly once: on replication, on timeout or on an error', async (t) => {
  const clock = new HeldClock()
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
