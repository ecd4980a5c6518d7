/** Tests that acks=all waits end when the high watermark advances, on an error, or on a timeout. */
import t from 'tap'
import { AckWaits } from '../../../../lib/node/broker/produce/ack-waits.ts'
import { HeldClock } from '../fixture.ts'

t.test('a delayed produce completes exactly once: on replication, on timeout or on an error', async (t) => {
  const clock = new HeldClock()
  const waits = new AckWaits(clock)
  const answers: string[] = []
  const add = (name: string, endOffset: number, timeoutMs: number): void =>
    void waits.add(endOffset, timeoutMs).then((error) => answers.push(`${name} ${error}`))
  add('a', 5, 100)
  add('b', 3, 100)
  add('c', 9, 50)
  add('d', 9, 200)
  waits.end('NONE', 5)
  await Promise.resolve()
  t.strictSame(answers, ['b NONE', 'a NONE'], 'in the order of the log')
  t.equal(clock.timers, 2)
  clock.advance(50)
  await Promise.resolve()
  t.strictSame(answers.slice(2), ['c REQUEST_TIMED_OUT'])
  waits.end('NOT_LEADER_OR_FOLLOWER', Infinity)
  await Promise.resolve()
  t.strictSame(answers.slice(3), ['d NOT_LEADER_OR_FOLLOWER'])
  t.equal(clock.timers, 0)
  add('negative', 1, -5)
  clock.advance(0)
  await Promise.resolve()
  t.equal(answers[4], 'negative REQUEST_TIMED_OUT')
})
