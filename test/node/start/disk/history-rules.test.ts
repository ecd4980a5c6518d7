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

t.test(
  'a data directory is outdated if a peer has seen a start of this node that the directory has no record of',
  (t) => {
    t.equal(isUnknownRun(afterRuns('a', 'b', 'c'), run(2, 'b')), false)
    t.equal(isUnknownRun(afterRuns('a', 'restored'), run(2, 'b')), true)
    t.equal(isUnknownRun(afterRuns('a', 'restored', 'restarted', 'again'), run(2, 'b')), true)
    t.equal(isUnknownRun(afterRuns('empty'), run(1, 'a')), true)
    t.end()
  },
)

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

t.test(
  'a data directory that has caught up is not reported as outdated a second time for the same missing starts',
  (t) => {
    const history = withRun(supersede(afterRuns('a', 'restored'), 2), 'next')
    t.equal(isUnknownRun(history, run(5, 'a later run of the lost directory')), false)
    t.equal(isUnknownRun(history, run(history.runNumber, 'a clone')), true)
    t.end()
  },
)

t.test(
  'a data directory is outdated if it contains neither the broker epoch nor the incarnation id of the last registration',
  (t) => {
    const history = { ...afterRuns('a', 'killed', 'b'), brokerEpoch: 10 }
    t.equal(missedRegistration(history, undefined), false)
    t.equal(missedRegistration(history, { brokerEpoch: 10, incarnationId: 'earlier release' }), false)
    t.equal(missedRegistration(history, { brokerEpoch: 20, incarnationId: 'killed' }), false)
    t.equal(missedRegistration(history, { brokerEpoch: 20, incarnationId: 'another copy' }), true)
    t.equal(missedRegistration(afterRuns('empty'), { brokerEpoch: 0, incarnationId: 'a' }), true)
    t.end()
  },
)

t.test(
  'a voter that starts from a restored data directory does not overwrite the record of its more recent start',
  (t) => {
    const history = withVoterRun(emptyHistory, run(2, 'b'))
    t.equal(withVoterRun(history, run(2, 'restored')), history)
    t.strictSame(withVoterRun(history, run(3, 'c')).voterRuns, [run(3, 'c')])
    t.strictSame(withVoterRun(history, run(1, 'x', 'new disk')).voterRuns, [run(1, 'x', 'new disk')])
    t.end()
  },
)
