/** `--max-outage` judges the clients of every workload. */
import t from 'tap'
import { HistoryChecker } from '../../../lib/tools/chaos/core/history-checker.ts'
import { Session } from '../../../lib/tools/chaos/mixed/session.ts'
import { SimulatedClock } from '../../support/clock.ts'

const outagesOf = (checker) => checker.verdict().anomalies.flatMap(({ kind, what }) => (kind === 'outage' ? what : []))

t.test('consumers and transactions are judged, but rereading and the final read are not', async (t) => {
  const read = { e: 'read', from: 0, next: 0, highWatermark: 0 }
  const cases = [
    [{ ...read, reader: 'follow' }, ['the consumer "follow" received no record']],
    [{ ...read, reader: 'replay' }, []],
    [{ e: 'copies', reader: 'stage-2', stage: 2 }, ['no committed transaction of stage 2 was read']],
    [{ e: 'copies', reader: 'final', stage: 2 }, []],
  ]
  for (const [event, lacks] of cases) {
    const checker = new HistoryChecker()
    checker.add({ e: 'begun', maxOutageMs: 3000 }, 1)
    for (const [line, at] of [5000, 8000, 11_001].entries())
      checker.add({ ...event, t: at, partition: 1, runs: [] }, line + 2)
    t.strictSame(
      outagesOf(checker),
      lacks.map((lack) => `partition 1: ${lack} for 3001 ms, from 8.0 s into the run`),
    )
  }
})

t.test('the pause of a tenant includes its failed attempts, but not its idle time', async (t) => {
  const [clock, checker] = [new SimulatedClock(), new HistoryChecker()]
  const log = { now: () => clock.monotonic(), add: (event) => checker.add(event, 1), trouble() {} }
  const session = new Session([], { clock }, log, 3000)
  const attempt = (ms: number, error?: Error) =>
    session.measure('ledger', { topic: 'ledger', partition: -1, lack: 'nothing happened' }, async () => {
      clock.advance(ms)
      if (error !== undefined) throw error
      return 0
    })
  await attempt(1000)
  clock.advance(9000)
  await attempt(3000)
  await attempt(2000, new Error('timeout'))
  await attempt(2000)
  t.strictSame(outagesOf(checker), ['ledger: nothing happened for 4000 ms, from 13.0 s into the run'])
})
