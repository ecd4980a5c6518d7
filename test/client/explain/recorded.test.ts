/** Replays the recorded evidence of real consumer groups, whose true state is known from their programs. */
import t from 'tap'
import { diagnoseGroup } from '../../../lib/client/explain/diagnose-group.ts'
import { assertMatch } from '../../support/assertions.ts'
import { recording, recordingNames } from './recordings.ts'

const healthy = 'healthy: none'
const expected: Readonly<Record<string, readonly string[]>> = {
  'kafka-aborted-transactions': ['unhealthy: transactions abort'],
  'kafka-assign': [healthy],
  'kafka-commits-every-30-s': [healthy],
  'kafka-different-subscriptions': ['unhealthy: partition without a member'],
  'kafka-flapping-member': ['unhealthy: rebalances'],
  'kafka-health-check-in-group': ['unhealthy: rebalances'],
  'kafka-hung-with-future-timestamps': ['unhealthy: member does not commit'],
  'kafka-moved-to-new-topic': [healthy, 'healthy: unsubscribed topic'],
  'kafka-never-commits-on-purpose': ['uncertain: member does not commit'],
  'kafka-old-timestamps': [healthy],
  'kafka-open-transaction': ['unhealthy: open transaction'],
  'kafka-paused': ['unhealthy: member does not commit'],
  'kafka-poison-pill': ['unhealthy: a record ends its members'],
  'kafka-poll-timeout': ['unhealthy: handler too slow'],
  'kafka-poll-timeout-near-session-timeout': ['unhealthy: handler too slow'],
  'kafka-retention-shorter-than-pause': ['uncertain: records removed', 'healthy: scheduled job'],
  'kafka-rolling-deployment': [healthy],
  'kafka-scheduled-job': [healthy, 'healthy: scheduled job'],
  'kafka-slow': ['unhealthy: slower than what arrives'],
  'kafka-started-at-end': [healthy, 'healthy: undetermined'],
  'samsa-assign-omits-partition': ['uncertain: partition without a member'],
  'samsa-backlog': [healthy, 'healthy: catching up'],
  'samsa-crashes-with-progress': ['unhealthy: members exit repeatedly'],
  'samsa-database-down': ['unhealthy: members exit repeatedly'],
  'samsa-delayed-on-purpose': ['uncertain: constant lag'],
  'samsa-job-with-limit': [healthy, 'healthy: scheduled job'],
  'samsa-never-commits': ['uncertain: member does not commit'],
  'samsa-overtaken-by-retention': ['unhealthy: records removed'],
  'samsa-paused': ['unhealthy: partition not fetched'],
  'samsa-quiet-partition-hung': ['unhealthy: member does not commit'],
  'samsa-rebalance-storm': ['unhealthy: rebalances'],
  'samsa-seeks-back': ['unhealthy: records are retried'],
  'samsa-slow-with-old-timestamps': ['unhealthy: slower than what arrives'],
  'samsa-started-at-end': ['uncertain: began at the end'],
  'samsa-steady': [healthy],
  'samsa-stopped': ['uncertain: no members'],
}

const findingsOf = (name: string) => diagnoseGroup(recording(name)).findings

t.test('every recorded group gets the expected health and causes', (t) => {
  const actual = recordingNames().map((name) => [
    name,
    findingsOf(name).map(({ health, cause }) => `${health}: ${cause}`),
  ])
  t.strictSame(Object.fromEntries(actual), expected)
  t.end()
})

t.test('every finding lists observations, and none has a missing value in its text', (t) => {
  const findings = recordingNames().flatMap(findingsOf)
  t.strictSame(
    findings.filter(({ observations }) => observations.length === 0),
    [],
  )
  t.strictSame(
    findings.filter((finding) => /undefined|NaN|Infinity|\bnull\b|no partition/.test(JSON.stringify(finding))),
    [],
  )
  t.end()
})

t.test(
  'a command that discards records is suggested only for a malformed record on which consumers keep failing',
  (t) => {
    const destructive = recordingNames().flatMap((name) =>
      findingsOf(name).flatMap(({ remedies }) =>
        remedies
          .filter(({ command }) => /--execute|abort/.test(command) && !command.startsWith('samsa consume'))
          .map((remedy) => ({ name, ...remedy })),
      ),
    )
    t.strictSame(destructive, [
      {
        name: 'kafka-poison-pill',
        purpose: 'To skip it, which discards this one record for crash-poison, stop the consumers and run',
        command: 'samsa group reset crash-poison --topic crash-poison:0 --to-offset 21 --execute',
      },
    ])
    t.end()
  },
)

t.test('a finding lists all causes that are consistent with the evidence', (t) => {
  assertMatch(t, findingsOf('samsa-database-down')[0]?.possibleCauses, [
    /fails on a record/,
    /fails on any record/,
    /stopped externally/,
  ])
  assertMatch(t, findingsOf('kafka-paused')[0]?.possibleCauses, [/blocked/, /retrying/, /paused/, /does not commit/])
  t.end()
})

t.test('a finding names exactly the affected partitions', (t) => {
  t.strictSame(findingsOf('samsa-quiet-partition-hung')[0]?.partitions, [{ topic: 'bad-ninth', partition: 0 }])
  t.strictSame(findingsOf('samsa-paused')[0]?.partitions, [{ topic: 'bad-paused', partition: 1 }])
  assertMatch(t, findingsOf('kafka-moved-to-new-topic')[1]?.remedies, [
    { command: 'samsa group delete-offsets ok-moved --topic ok-moved.old' },
  ])
  t.end()
})
