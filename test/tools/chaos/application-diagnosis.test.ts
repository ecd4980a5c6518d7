/** Tests that a cause is stated only if the history rules out the others, and that the others are listed. */
import t from 'tap'
import { findingLines } from '../../../lib/tools/chaos/core/application/text.ts'
import { type ApplicationVerdict, judge } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { History } from './application-history.ts'

const plain = { idempotent: false }
const transactional = { transactional: true }
/** Returns a history in which the first of three records is processed and committed. */
const begun = (settings = {}) => new History(settings).send(0).write([0]).commit(1).wait(5000).send(0, 0)
const inTransactions = () => new History().send(0).write([0], transactional).wait(5000).send(0, 0)

/** A certain cause is a string, and a list contains the causes that fit. */
const cases: Readonly<Record<string, readonly [ApplicationVerdict, string | readonly string[]]>> = {
  'a thread pool commits the highest finished offset': [
    begun().write([2]).commit(3).restart().end(),
    'committed-before-stored',
  ],
  'a record is dropped while no fault is active': [begun().write([2]).commit(3).end(), ['dropped']],
  'a record is dropped long before a crash': [begun().write([2]).commit(3).wait(9000).restart().end(), ['dropped']],
  'a record is lost during a node fault': [
    begun().killNode().write([2]).commit(3).end(),
    ['send-failed', 'client-dropped'],
  ],
  'a node fault comes after the output of a later record, but before the commit': [
    begun().write([2]).wait(1000).killNode().commit(3).end(),
    ['send-failed', 'client-dropped'],
  ],
  'a record is marked as done, and skipped after a crash': [
    begun().restart().write([2]).commit(3).end(),
    ['marked-before-stored'],
  ],
  'a consumer seeks to the end after a restart': [
    begun().process('killed').send(0).start().send(0).write([4]).commit(5).end(),
    'skipped-backlog',
  ],
  'a consumer without a backlog seeks to the end, and never fetches a record that arrives meanwhile': [
    begun().fetch(2).write([1, 2]).commit(3).restart().send(0, 0).fetch(4).write([4]).commit(5).end(),
    'skipped-backlog',
  ],
  'a table in memory is empty after a restart, so that every record is dropped': [
    begun().write([1, 2]).commit(3).process('killed').send(0).start().send(0).commit(5).end(),
    ['skipped-backlog', 'lost-state'],
  ],
  'an early commit and a later stage both fit': [
    begun().write([2]).commit(3).restart().end('idle', ['billing-repartition']),
    ['committed-before-stored', 'later-stage'],
  ],
  'a crash comes between the output and the commit': [
    begun().write([1]).restart().write([1, 2]).end(),
    'no-transaction',
  ],
  'each start uses a new group': [
    begun().write([1, 2]).commit(3).process('killed').start('billing-2').write([0, 1, 2]).end(),
    'new-group',
  ],
  'a committed record is processed again': [
    begun().write([1, 2]).commit(3).restart().write([2]).end(),
    ['ignores-commit', 'application-retry'],
  ],
  'a transaction does not contain the offsets': [
    inTransactions().write([1], transactional).commit(1).restart().write([1, 2], transactional).commit(3).end(),
    'offsets-outside',
  ],
  'a transaction commits the offset of the last record': [
    inTransactions().write([1], transactional).commit(1).restart().write([1, 2], transactional).commit(2).end(),
    'commit-off-by-one',
  ],
  'a paused process commits its transaction after it has lost the partition': [
    inTransactions()
      .commit(1)
      .process('paused')
      .assign()
      .write([1, 2], transactional)
      .process('resumed')
      .write([1], transactional)
      .end(),
    ['offsets-outside', 'not-fenced'],
  ],
  'the same send is stored twice during a node fault': [
    begun().killNode().write([1, 1], { idempotent: false, sent: 5800 }).write([2]).end(),
    'not-idempotent',
  ],
  'two sends during a node fault may be retries of the producer or of the application': [
    begun().killNode().write([1, 1], { idempotent: false }).write([2]).end(),
    ['not-idempotent', 'application-retry'],
  ],
  'a rebalance in an earlier process does not explain two sends during a node fault': [
    begun().assign().restart().killNode().write([1, 1], { idempotent: false }).write([2]).end(),
    ['not-idempotent', 'application-retry'],
  ],
  'a record that was fetched only once was not processed again, despite a rebalance': [
    begun().fetch(1).write([1], plain).at('after-produce:drop').assign().write([1], plain).write([2]).end(),
    ['not-idempotent', 'application-retry'],
  ],
  'a record that was fetched twice by one process may also have been retried': [
    begun().fetch(1).write([1], plain).at('after-produce:drop').assign().fetch(1).write([1], plain).write([2]).end(),
    ['no-transaction', 'not-idempotent'],
  ],
  'a retry does not survive a crash': [
    begun().fetch(1).write([1], plain).at('after-produce:drop').restart().fetch(1).write([1, 2], plain).end(),
    'no-transaction',
  ],
  'a record that met another fault before the crash has no certain cause': [
    begun().fetch(1).at('before-fetch:rebalance').write([2]).commit(3).at('after-offset-commit:kill').end(),
    ['committed-before-stored'],
  ],
  'a row is inserted again after a crash': [
    new History({ out: [] }).send(0).store(0).restart().store(0).end(),
    'not-idempotent-write',
  ],
  'a transactional application stops at a node fault': [
    inTransactions().write([1], transactional).killNode().end('stuck'),
    ['client-blocked', 'blocked'],
  ],
  'it stops long before that fault': [inTransactions().killNode().end('stuck'), ['blocked']],
  'an application without transactions stops at a node fault': [
    begun().write([1]).killNode().end('stuck'),
    ['blocked'],
  ],
  'the application keeps exiting': [
    begun().process('ended').start().process('ended').start().end('stuck'),
    'keeps-exiting',
  ],
}

for (const [name, [{ findings }, expected]] of Object.entries(cases))
  t.test(name, async (t) => {
    t.strictSame(
      findings.map(({ cause, possibleCauses }) => cause ?? possibleCauses),
      [expected],
    )
  })

t.test('the departure of a member after the end of the run is not part of the diagnosis', async (t) => {
  const history = begun()
  history.end('stuck')
  history.seen.add({ e: 'members', t: 60_000, group: 'billing', coordinator: 1, members: [] })
  t.strictSame(
    judge(history.seen).findings.map(({ possibleCauses }) => possibleCauses),
    [['blocked']],
  )
})

t.test('the report lists the observations in order, and then the diagnosis', async (t) => {
  const verdict = begun().write([2]).commit(3).process('stopping').start().end()
  t.strictSame(findingLines(verdict, undefined).slice(0, 7), [
    'RED  Missing output for id 1 (orders/0 @1).',
    '     Observed: id 1 has 0 records in invoices instead of 1.',
    '        5.6 s  the record was sent (orders/0 @1)',
    '        5.8 s  a later record (orders/0 @2) produced its output',
    '        5.9 s  offset 3 of orders/0 was committed, which is past the record',
    '        6.0 s  billing.js was asked to stop (SIGTERM)',
    '     Cause: The offset was committed while the output was not stored yet, and then the process went down.',
  ])
})
