/** Tests the rules of `samsa explain group` by changing one fact in the recorded evidence of a real group. */
import t from 'tap'
import type { ConsumedRecord } from '../../../lib/client/consumer/fetched-batches.ts'
import type { ClientActivity } from '../../../lib/client/explain/client-activity.ts'
import { diagnoseGroup } from '../../../lib/client/explain/diagnose-group.ts'
import type { GroupEvidence, PartitionEvidence } from '../../../lib/client/explain/group-evidence.ts'
import { unusualRecord } from '../../../lib/client/explain/unusual-record.ts'
import { assert } from '../../../lib/common/assert.ts'
import { assertMatch } from '../../support/assertions.ts'
import { recording } from './recordings.ts'

const steady = recording('samsa-steady')
const [member] = steady.group.members
assert(member !== undefined && steady.history !== null, 'the recording has a member and a history')
const { at, history } = steady
const noActivity: ClientActivity = { members: [], ended: [], fetches: [], refusals: [] }

const first = (evidence: GroupEvidence) => diagnoseGroup(evidence).findings[0]

/** Changes the first partition. */
function withPartition(evidence: GroupEvidence, changes: Partial<PartitionEvidence>): GroupEvidence {
  const partitions = evidence.partitions.map((partition, index) =>
    index === 0 ? { ...partition, ...changes } : partition,
  )
  return { ...evidence, partitions }
}

t.test('a partition that cannot be examined is never reported as healthy', (t) => {
  const unknown = { start: null, end: null, lastStable: null, unread: null }
  assertMatch(t, first(withPartition(steady, { ...unknown, leader: -1 })), { cause: 'no leader', health: 'unhealthy' })
  assertMatch(t, first(withPartition(steady, unknown)), { cause: 'undetermined', health: 'uncertain' })
  t.end()
})

t.test('committed offsets outside the log are reported', (t) => {
  assertMatch(t, first(withPartition(steady, { committed: 10, start: 60 })), {
    cause: 'records removed',
    sentences: [/up to 50 records were deleted/, String],
  })
  t.equal(first(withPartition(steady, { committed: 1e6, unread: null }))?.cause, 'offset beyond the end')
  t.end()
})

t.test('repeated backward moves of a committed offset are reported, but a single reset is not', (t) => {
  const commits = (offsets: readonly number[]) =>
    offsets.map((offset, index) => ({ offset, at: at - 5000 * (offsets.length - index) }))
  const causeOf = (offsets: readonly number[]) =>
    first(withPartition(steady, { commits: commits(offsets), unread: null }))?.cause
  t.equal(causeOf([50, 100, 0, 50, 100]), 'none')
  t.equal(causeOf([50, 100, 0, 50, 100, 0, 50]), 'offsets move backward')
  t.end()
})

t.test('a partition is reported as stuck only after watching the group has confirmed it', (t) => {
  const hung = recording('kafka-paused')
  const partitions = hung.partitions.map((partition) => ({
    ...partition,
    unread: partition.unread && { ...partition.unread, seenAt: hung.at },
  }))
  assertMatch(t, diagnoseGroup({ ...hung, watchedSince: hung.at, partitions }), {
    isProvisional: true,
    findings: [{ cause: 'undetermined', health: 'uncertain' }],
  })
  t.end()
})

t.test(
  'a partition whose remaining records cannot be read is not reported as stuck, because they may be transaction markers',
  (t) => {
    const hung = recording('kafka-paused')
    const partitions = hung.partitions.map((partition) => ({ ...partition, recordBytes: 0 }))
    assertMatch(t, first({ ...hung, partitions }), { health: 'uncertain', sentences: [/may be stuck/] })
    t.end()
  },
)

t.test('a group that has offsets but has never had a member is reported as having no members', (t) => {
  const reset = {
    ...recording('samsa-stopped'),
    history: { lives: [], rebalances: [], aborts: [], pendingCommits: [] },
  }
  const commits = reset.partitions[0]?.commits.slice(-1) ?? []
  t.equal(first(withPartition(reset, { commits }))?.cause, 'no members')
  t.end()
})

t.test('a scheduled job is reported once its next run is overdue', (t) => {
  const job = recording('kafka-scheduled-job')
  const later = { ...job, at: job.at + 120_000, watchedSince: job.at, settledAt: job.at + 120_000 }
  assertMatch(t, first(later), { cause: 'no members', health: 'unhealthy' })
  t.end()
})

t.test('skipping a record is not suggested if it would discard other records or would not help', (t) => {
  const poison = recording('kafka-poison-pill')
  const unusual = poison.partitions[0]?.unusual ?? null
  assert(unusual !== null, 'the recording has an unusual record')
  for (const change of [{ offset: unusual.offset + 3 }, { similar: 5 }, { isMalformed: false }])
    assertMatch(t, first(withPartition(poison, { unusual: { ...unusual, ...change } }))?.remedies, [
      { command: /^samsa consume/ },
    ])
  const renamed = { ...poison, group: { ...poison.group, groupId: "it's $HOME" } }
  assertMatch(t, first(renamed)?.remedies[1]?.command, /^samsa group reset 'it'\\''s \$HOME' --topic/)
  t.end()
})

t.test(
  'a transaction is reported as the cause only if it has pending commits of the group, and aborting is suggested only if it is hanging',
  (t) => {
    const since = at - 100_000
    const transaction = {
      transactionalId: 'invoices',
      state: 'Ongoing',
      producerId: 1,
      producerEpoch: 0,
      coordinator: 1,
      since,
      timeoutMs: 900_000,
      partitions: [],
    }
    const held = { ...steady, areOffsetsHeld: true, transactions: [transaction] }
    const pending = (producerId: number, time: number) => ({ ...history, pendingCommits: [{ producerId, at: time }] })
    t.equal(first({ ...held, history: pending(2, at - 50) })?.cause, 'none', "the long transaction is another group's")
    assertMatch(t, first({ ...held, history: pending(1, since) }), {
      cause: 'offsets held by a transaction',
      remedies: [{ command: 'samsa transaction list' }],
    })
    const transactions = [{ ...transaction, transactionalId: null, state: 'Hanging' }]
    assertMatch(t, first({ ...held, transactions, history: pending(1, since) })?.remedies, [
      { command: 'samsa transaction abort --producer 1' },
    ])
    t.end()
  },
)

t.test('denied permissions, missing topics, dead members and idle members are reported', (t) => {
  const refusal = {
    ...member,
    at,
    principal: 'User:app',
    operation: 'read',
    resourceType: 'topic',
    resourceName: 'ok-steady',
  }
  assertMatch(t, first({ ...steady, clients: { ...noActivity, refusals: [refusal] } })?.remedies, [
    { command: /acl allow app to read ok-steady/ },
  ])
  for (const other of [{ clientId: 'lag-monitor' }, { operation: 'describeConfigs' }, { resourceName: 'other' }])
    t.equal(first({ ...steady, clients: { ...noActivity, refusals: [{ ...refusal, ...other }] } })?.cause, 'none')
  assertMatch(t, first({ ...steady, missingTopics: ['ok-staedy'] })?.sentences, [
    /does not exist\. Did you mean "ok-steady"\?/,
  ])
  const ended = [{ ...member, at: at - 25_000, livedMs: 60_000, how: 'disconnected', reason: null }]
  t.equal(first({ ...steady, clients: { ...noActivity, ended } })?.cause, 'dead member')
  const members = [{ ...member, at, isConnected: true }]
  t.equal(first({ ...steady, clients: { ...noActivity, ended, members } })?.cause, 'none', 'the member has reconnected')
  const idle = ['a', 'b', 'c'].map((memberId) => ({ ...member, memberId, assignment: [] }))
  assertMatch(t, diagnoseGroup({ ...steady, group: { ...steady.group, members: [member, ...idle] } }).findings, [
    { cause: 'none' },
    { cause: 'more members than partitions', health: 'healthy' },
  ])
  t.end()
})

t.test('a quota is the cause only if a node reports that it throttles the consumer', (t) => {
  const slow = recording('kafka-slow')
  const quotas = [
    {
      entity: [{ entityType: 'client-id', entityName: 'bad-slow' }],
      values: [{ key: 'consumer_byte_rate', value: 1000 }],
    },
  ]
  assertMatch(t, first({ ...slow, quotas }), {
    cause: 'slower than what arrives',
    possibleCauses: [/quota/, /handler/],
  })
  const throttled = [{ broker: 1, user: 'ANONYMOUS', clientId: 'bad-slow', quota: 'consumer_byte_rate', forMs: 60_000 }]
  t.equal(first({ ...slow, quotas, throttled, clients: noActivity })?.cause, 'quota')
  t.end()
})

function record(offset: number, value: string | null = `{"id":${offset}}`): ConsumedRecord {
  return { offset, timestamp: 0, key: null, value: value === null ? null : Buffer.from(value), headers: [] }
}
const records = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => record(from + i))

t.test('an unusual record is described by how it differs from the preceding records', (t) => {
  const unusual = (value: string | null, before = records(0, 20)) => unusualRecord(before, [record(20, value)])
  t.equal(unusual('{"id":7}'), undefined)
  t.equal(unusual(null)?.difference, 'it has no value (a tombstone)')
  t.strictSame(unusual('{"id":7'), {
    offset: 20,
    difference: 'its value is not valid JSON',
    isMalformed: true,
    similar: 0,
  })
  t.equal(unusual('{"id":"7"}')?.difference, 'its field "id" is a string instead of a number')
  t.equal(unusual('{"name":"x"}')?.difference, 'it has no field "id"')
  t.equal(unusual('{"id":7,"note":"x"}')?.isMalformed, false)
  assertMatch(t, unusual(`{"id":${'1'.repeat(5000)}}`), { difference: /has 5007 bytes/, isMalformed: false })
  t.equal(unusualRecord([], [record(0, ''), ...records(1, 9)])?.difference, 'its value is empty', 'the first record')
  t.equal(unusual('x', [record(0, 'a'), record(1, '{"a":1}'), record(2, null)]), undefined, 'the formats are mixed')
  t.end()
})
