/** The rules by which a node recognizes that its data directory is not the one from its last run. */
import t from 'tap'
import {
  emptyHistory,
  isUnknownRun,
  missedRegistration,
  supersede,
  withRun,
  withVoterRun,
} from '../../../../lib/node/start/disk/history-rules.ts'

const afterRuns = (...ids) => ids.reduce(withRun, emptyHistory)
const run = (runNumber, incarnationId, directoryId = 'd') => ({ nodeId: 1, directoryId, runNumber, incarnationId })

t.test('an older copy and an empty directory do not recognize a run that a peer has seen', (t) => {
  t.equal(isUnknownRun(afterRuns('a', 'b', 'c'), run(2, 'b')), false)
  t.equal(isUnknownRun(afterRuns('a', 'restored'), run(2, 'b')), true)
  t.equal(isUnknownRun(afterRuns('a', 'restored', 'restarted', 'again'), run(2, 'b')), true)
  t.equal(isUnknownRun(afterRuns('empty'), run(1, 'a')), true)
  t.end()
})

t.test('a peer that missed many restarts does not cause the directory to be reported as outdated', (t) => {
  const history = afterRuns(...Array.from({ length: 100 }, (_, index) => `run ${index + 1}`))
  t.equal(history.recentRuns.length, 32)
  t.strictSame(
    [1, 68, 69, 100].map((number) => isUnknownRun(history, run(number, `run ${number}`))),
    [false, false, false, false],
  )
  t.equal(isUnknownRun(history, run(69, 'a clone')), true)
  t.end()
})

t.test('a directory that has caught up is not reported as outdated again for the runs that it missed', (t) => {
  const history = withRun(supersede(afterRuns('a', 'restored'), 2), 'next')
  t.equal(isUnknownRun(history, run(5, 'a later run of the lost directory')), false)
  t.equal(isUnknownRun(history, run(history.runNumber, 'a clone')), true)
  t.end()
})

t.test('detects a missed registration unless the directory recorded its broker epoch or run', (t) => {
  const history = { ...afterRuns('a', 'killed', 'b'), brokerEpoch: 10 }
  t.equal(missedRegistration(history, undefined), false)
  t.equal(missedRegistration(history, { brokerEpoch: 10, incarnationId: 'earlier release' }), false)
  t.equal(missedRegistration(history, { brokerEpoch: 20, incarnationId: 'killed' }), false)
  t.equal(missedRegistration(history, { brokerEpoch: 20, incarnationId: 'another copy' }), true)
  t.equal(missedRegistration(afterRuns('empty'), { brokerEpoch: 0, incarnationId: 'a' }), true)
  t.end()
})

t.test('a run from an older copy does not replace a later recorded run', (t) => {
  const history = withVoterRun(emptyHistory, run(2, 'b'))
  t.equal(withVoterRun(history, run(2, 'restored')), history)
  t.strictSame(withVoterRun(history, run(3, 'c')).voterRuns, [run(3, 'c')])
  t.strictSame(withVoterRun(history, run(1, 'x', 'new disk')).voterRuns, [run(1, 'x', 'new disk')])
  t.end()
})
