/** Tests which crash points a run plans, and what its verdict reports about them. */
import t from 'tap'
import { defaultKinds, planCrashPoints } from '../../../lib/tools/chaos/core/application/crash-points.ts'
import { coverageLines, findingLines, greenText } from '../../../lib/tools/chaos/core/application/text.ts'
import { faultToRepeat } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { arePendingFinal, skippedByFetch } from '../../../lib/tools/chaos/core/application/windows.ts'
import { History } from './application-history.ts'

const profile = (steps: readonly string[], acks = [-1]) => ({ steps, acks, commitMs: 100, latencyMs: 10 })

t.test('plans four faults before and after each step that the application takes', async (t) => {
  const steps = ['fetch', 'produce', 'txn-offset-commit', 'end-txn', 'join']
  const planned = planCrashPoints(profile(steps), defaultKinds, 1)
  const expected = steps.flatMap((step) =>
    ['before', 'after'].flatMap((phase) =>
      ['kill', 'drop', 'error', 'rebalance'].map((action) => `${phase}-${step}:${action}`),
    ),
  )
  t.strictSame(
    planned.toSorted(),
    [
      ...expected,
      'before-produce:abort',
      'before-produce:outage',
      'before-produce:reject',
      'before-produce:stop',
      'clients:refuse',
      'clients:silence',
      'clients:slow',
      'mid-batch:kill',
      'mid-batch:stop',
    ].sort(),
  )
  t.equal(planned[0], 'after-produce:kill')
})

t.test(
  'plans only the selected faults, and expects commits that the run without faults was too short for',
  async (t) => {
    t.strictSame(planCrashPoints(profile(['fetch', 'produce']), ['app-kill', 'rebalance'], 1).slice(0, 5), [
      'after-produce:kill',
      'before-produce:kill',
      'before-offset-commit:kill',
      'after-offset-commit:kill',
      'mid-batch:kill',
    ])
    t.strictSame(planCrashPoints(profile(['produce']), ['isolate', 'kill'], 1), [])
    t.strictSame(planCrashPoints(profile(['produce'], [1]), ['isolate', 'kill'], 1), ['before-produce:failover'])
  },
)

t.test('plans HTTP statuses only for HTTP, a poison record only on request, and exact points first', async (t) => {
  const learned = { ...profile(['fetch']), calls: { DB: 2, API: 1 }, http: ['API'] }
  const planned = planCrashPoints(learned, defaultKinds, 1)
  t.strictSame(
    planned.filter((point) => /:(\d+|poison)$/.test(point)),
    ['before-API.1:500', 'before-API.1:429'],
  )
  t.strictSame(
    planned.slice(planned.indexOf('mid-batch:stop')).filter((point) => /DB|API/.test(point)),
    [],
  )
  t.strictSame(planCrashPoints(learned, ['poison'], 1), ['input:poison'])
})

t.test('the verdict lists the points that were tried, not reached, and left out', async (t) => {
  const points = ['before-produce:kill', 'after-produce:kill', 'after-sync:drop', 'before-fetch:error']
  const history = new History({ points }).at('before-produce:kill').at('after-produce:kill')
  history.seen.add({ e: 'point', t: 900, point: 'after-sync:drop', isReached: false })
  t.strictSame(
    coverageLines(history.end(), 'all').map((line) => line.trim()),
    [
      'Crash points tried (2 of 4):',
      'kill       before/after-produce',
      'Not reached, because the application did not take the step:',
      'drop       after-sync',
      'Not reached in time; omit --seconds to try them all:',
      'error      before-fetch',
    ],
  )
})

t.test('a wrong record names the crash point that it met, and not the ones before and after', async (t) => {
  const begun = () => new History().send(0).fetch(0).write([0]).commit(1).send(0).at('after-fetch:drop').fetch(1)
  const lost = begun().commit(2).at('after-offset-commit:kill').at('before-fetch:error')
  t.equal(faultToRepeat(lost.end()), 'after-offset-commit:kill')
  const lostInAftermath = new History().send(0).at('before-produce:abort').fetch(0).commit(1)
  t.equal(faultToRepeat(lostInAftermath.at('before-produce:outage').end()), 'before-produce:abort')
  const lostFromBacklog = begun().at('before-DB.1:kill').fetch(1).at('before-DB.1:drop').commit(2)
  t.equal(faultToRepeat(lostFromBacklog.end()), 'before-DB.1:drop')
  const processedAgain = begun().write([1]).at('before-fetch:error').at('before-offset-commit:kill').fetch(1).write([1])
  t.equal(faultToRepeat(processedAgain.at('after-sync:error').end()), 'before-offset-commit:kill')
  const retried = begun().write([1]).at('after-produce:drop').at('before-fetch:error').write([1])
  t.equal(faultToRepeat(retried.end()), 'after-produce:drop')
})

t.test('output after the commit is a warning, unless output was lost or may be lost', async (t) => {
  const late = (settings = {}) => new History(settings).send(0, 0, 0).write([0]).commit(3).write([1])
  const verdict = late().write([2]).end()
  t.strictSame([verdict.passed, verdict.lossWindow], [true, { records: 2, record: 'orders/0 @2', longestMs: 199 }])
  t.equal(
    findingLines(verdict, undefined)[0],
    'WARNING  The offsets of 2 records were committed before their output was written, by up to 199 ms (orders/0 @2).',
  )
  t.equal(late().end().lossWindow, null)
  t.equal(late({ expect: 'at-most-once' }).write([2]).end().lossWindow, null)
  t.equal(new History().send(0).write([0]).commit(1).end().lossWindow, null)
})

t.test('a repeat waits for a record until its offset is committed, even if later records have output', async (t) => {
  const history = new History().send(0, 0).write([1])
  const nothingSkipped = () => 0
  t.equal(arePendingFinal(history.seen, nothingSkipped), false)
  t.equal(arePendingFinal(history.commit(2).seen, nothingSkipped), true)
})

t.test('a fetch skips the earlier records unless the running process has received the last one', async (t) => {
  const skipped = ({ seen }) => skippedByFetch(seen, 'orders/0', { t: 9000, offset: 2 })
  t.equal(skipped(new History().send(0, 0).fetch(1)), 0, 'the record may be in progress')
  t.equal(skipped(new History().send(0, 0).fetch(1).restart()), 2, 'only a killed process has received the record')
  t.equal(skipped(new History().send(0, 0).fetch(0)), 2, 'no process has received the record')
  const shared = new History().process('started', 2).send(0, 0).fetch(1).restart()
  t.equal(skipped(shared), 0, 'the process that is still running may have received the record')
  t.equal(skipped(shared.process('killed', 2).process('started', 2)), 2, 'both processes were killed since')
})

t.test('a record that is skipped during a shutdown names the stop, not a fault during its backlog', async (t) => {
  const history = new History().send(0).fetch(0).killNode().process('stopping').commit(1).process('stopped')
  t.equal(faultToRepeat(history.at('app-stop').end()), 'app-stop')
})

t.test('plans the requests to a dependency, and no consumer steps for a service that only produces', async (t) => {
  t.strictSame(planCrashPoints({ ...profile(['produce']), calls: { DB: 2 } }, ['app-kill'], 1), [
    'after-produce:kill',
    'before-produce:kill',
    'before-DB.1:kill',
    'after-DB.1:kill',
    'after-DB.2:kill',
    'before-DB.2:kill',
  ])
})

t.test('GREEN names incomplete coverage, and --require-coverage fails it', async (t) => {
  const run = (steps: readonly string[], requiresCoverage: boolean) => {
    const points = ['after-produce:kill', 'before-offset-commit:kill']
    const history = new History({ points, profile: profile(steps), requiresCoverage }).at('after-produce:kill')
    history.seen.add({ e: 'point', t: 900, point: 'before-offset-commit:kill', isReached: false })
    return history.end()
  }
  const [lenient, strict] = [run(['produce', 'offset-commit'], false), run(['produce', 'offset-commit'], true)]
  t.strictSame([lenient.passed, strict.passed], [true, false])
  t.equal(
    greenText(lenient),
    'GREEN  every record produced its expected output exactly once, but the run tried only 1 of 2 crash points.',
  )
  t.equal(
    findingLines(strict, undefined)[0],
    'RED  No problem was found, but the run tried only 1 of 2 crash points, and --require-coverage is set.',
  )
  t.equal(run(['produce'], true).passed, true, 'a step that the application never takes is not reachable')
})
