/** Tests the rules of `samsa explain group` with evidence modelled on real clients on Samsa and Apache Kafka. */
import t from 'tap'
import type { GroupMember } from '../../lib/client/admin/groups.ts'
import type { ConsumedRecord } from '../../lib/client/consumer/fetched-batches.ts'
import type { ClientActivity, EndedMember } from '../../lib/client/explain/client-activity.ts'
import { findingsOf } from '../../lib/client/explain/explain-group.ts'
import { stalledPartitions } from '../../lib/client/explain/finding.ts'
import type { GroupEvidence, PartitionEvidence } from '../../lib/client/explain/group-evidence.ts'
import type { GroupLog, MemberLife } from '../../lib/client/explain/group-log.ts'
import { unusualRecord } from '../../lib/client/explain/unusual-record.ts'
import { assertMatch } from '../support/assertions.ts'

/** The current time. Other times in this file are given in seconds before it. */
const now = Date.UTC(2026, 11, 24, 12)
const ago = (seconds: number): number => now - seconds * 1000

function record(offset: number, value: string | null = `{"id":${offset}}`, seconds = 600): ConsumedRecord {
  const bytes = value === null ? null : Buffer.from(value)
  return { offset, timestamp: ago(seconds), key: null, value: bytes, headers: [] }
}
const records = (from: number, to: number): readonly ConsumedRecord[] =>
  Array.from({ length: to - from }, (_, i) => record(from + i))

function member(clientId: string, partitions: readonly number[] = [0]): GroupMember {
  return {
    memberId: `${clientId}-1`,
    instanceId: null,
    rackId: null,
    clientId,
    clientHost: '/10.0.0.7',
    memberEpoch: null,
    protocol: 'classic',
    subscribedTopics: ['orders'],
    subscribedRegex: null,
    target: null,
    assignment: partitions.length === 0 ? [] : [{ topic: 'orders', partitions }],
  }
}

function partition(changes: Partial<PartitionEvidence> = {}): PartitionEvidence {
  return {
    topic: 'orders',
    partition: 0,
    leader: 1,
    start: 0,
    end: 200,
    lastStable: 200,
    committed: 200,
    member: undefined,
    unread: [],
    before: [],
    producedPerMinute: 0,
    ...changes,
  }
}

/** Builds a partition whose unconsumed records have been waiting for a while. */
const stuck = (changes: Partial<PartitionEvidence> = {}): PartitionEvidence =>
  partition({ committed: 100, before: records(50, 100), unread: records(100, 150), ...changes })

function life(clientId: string, from: number, to: number | null, more: Partial<MemberLife> = {}): MemberLife {
  const times = { from: ago(from), to: to === null ? null : ago(to) }
  const memberId = `${clientId}-${from}`
  return {
    memberId,
    clientId,
    clientHost: '/10.0.0.7',
    rebalanceTimeoutMs: 300_000,
    ...times,
    partitions: ['orders-0'],
    ...more,
  }
}

interface Seen extends Partial<Omit<GroupEvidence, 'log' | 'clients'>> {
  readonly state?: string
  readonly members?: readonly GroupMember[]
  readonly lives?: readonly MemberLife[]
  /** Offsets of orders/0 and how many seconds ago they were committed. */
  readonly commits?: readonly (readonly [offset: number, seconds: number])[]
  readonly rebalances?: readonly number[]
  /** Present on Samsa only. */
  readonly clients?: Partial<ClientActivity>
}

function findings({
  state = 'Stable',
  members = [],
  lives = [],
  commits = [],
  rebalances = [],
  clients,
  ...seen
}: Seen) {
  const log: GroupLog = {
    commits: new Map([['orders-0', commits.map(([offset, seconds]) => ({ offset, at: ago(seconds) }))]]),
    places: [],
    lives,
    rebalances: rebalances.map(ago),
  }
  const evidence: GroupEvidence = {
    at: now,
    group: {
      groupId: 'billing',
      type: 'classic',
      state,
      protocolType: 'consumer',
      assignor: 'range',
      groupEpoch: null,
      assignmentEpoch: null,
      coordinator: 1,
      members,
    },
    partitions: [partition()],
    missingTopics: [],
    topicNames: ['orders'],
    areOffsetsHeld: false,
    offsetsPartition: 7,
    transactions: [],
    quotas: [],
    log,
    clients: clients === undefined ? undefined : { members: [], ended: [], fetches: [], refusals: [], ...clients },
    ...seen,
  }
  return findingsOf(evidence, stalledPartitions(evidence))
}

function causeOf(seen: Seen): string | undefined {
  return findings(seen)[0]?.cause
}

const worker = member('worker')
const poisoned = [...records(100, 103), record(103, '')]

t.test('diagnosing healthy consumer groups reports no problems', (t) => {
  t.equal(causeOf({ members: [worker] }), 'none', 'all records are consumed')
  const arriving = partition({ committed: 190, unread: [record(190, 'x', 3)] })
  t.equal(causeOf({ members: [worker], partitions: [arriving] }), 'none', 'records of the last seconds')
  const old = stuck({ member: worker })
  t.equal(
    causeOf({
      members: [worker],
      partitions: [old],
      commits: [
        [60, 9],
        [100, 4],
      ],
    }),
    'none',
    'old records, but the group is committing',
  )
  t.equal(causeOf({ state: 'Empty' }), 'none', 'no members and no lag')
  const deployed = [life('worker', 900, 300), life('worker', 290, null)]
  t.equal(causeOf({ members: [worker], lives: deployed, commits: [[200, 100]] }), 'none', 'a deployment')
  t.end()
})

t.test('a record that repeatedly crashes consumers is reported with its offset', (t) => {
  const partitions = [stuck({ unread: poisoned, member: worker })]
  const commits = [
    [60, 100],
    [100, 90],
  ] as const
  const lives = [life('worker', 120, 80), life('worker', 70, 50), life('worker', 40, 20), life('worker', 15, null)]
  const [finding] = findings({ members: [worker], partitions, commits, lives })
  assertMatch(t, finding, {
    cause: 'a record ends its members',
    sentences: [
      /billing has been stuck on orders\/0 since .*at offset 100/,
      'This has happened 3 times, most recently to worker (10.0.0.7), each time after about 20.0 s.',
      'The record at offset 103 differs from the preceding records: its value is empty.',
    ],
  })
  assertMatch(t, finding?.sentences[1], /3 times, most recently to worker \(10\.0\.0\.7\)/)
  assertMatch(t, finding?.sentences[2], /offset 103 differs from the preceding records: its value is empty/)
  assertMatch(t, finding?.remedies[1]?.command, /--topic orders:0 --to-offset 104 --execute/)
  t.equal(
    causeOf({ members: [worker], partitions, commits, lives: lives.slice(2) }),
    'member does not commit',
    'one exit is not a pattern',
  )
  const restarted = [life('worker', 900, 500), life('worker', 490, 100), ...lives.slice(3)]
  t.equal(
    causeOf({ members: [worker], partitions, commits, lives: restarted }),
    'member does not commit',
    'exits before the stall are ignored',
  )
  t.end()
})

t.test('a handler that exceeds the poll interval is reported', (t) => {
  const partitions = [stuck()]
  const left = life('worker', 330, 25)
  t.equal(
    causeOf({
      state: 'Empty',
      partitions,
      commits: [
        [60, 330],
        [100, 322],
      ],
      lives: [left],
    }),
    'handler too slow',
  )
  const early = {
    state: 'Empty',
    partitions,
    commits: [
      [60, 330],
      [100, 100],
    ] as const,
    lives: [left],
  }
  t.equal(causeOf(early), 'no members', 'the member was stopped while it was making progress')
  const ended: EndedMember = {
    memberId: left.memberId,
    clientId: 'worker',
    clientHost: '/10.0.0.7',
    at: ago(25),
    livedMs: 60_000,
    how: 'left',
    reason: 'consumer poll timeout has expired.',
  }
  t.equal(causeOf({ ...early, clients: { ended: [ended] } }), 'handler too slow', 'the client reported a poll timeout')
  t.end()
})

t.test('hung, dead, flapping and idle group members are reported', (t) => {
  const partitions = [stuck({ member: worker })]
  const commits = [
    [60, 100],
    [100, 90],
  ] as const
  const unknown = findings({ members: [worker], partitions, commits })[0]
  assertMatch(t, unknown?.sentences[1], /is hung or slow, or it has died/, 'ambiguous evidence lists both causes')
  const fetches = [{ clientId: 'worker', clientHost: '/10.0.0.7', at: ago(40), positions: [] }]
  assertMatch(
    t,
    findings({ members: [worker], partitions, commits, clients: { fetches } })[0]?.sentences[1],
    /last fetch was 40\.0 s ago/,
  )
  const ended = [{ ...worker, at: ago(9), livedMs: 1000, how: 'disconnected', reason: null }]
  t.equal(causeOf({ members: [worker], partitions, commits, clients: { ended } }), 'dead member')

  const rebalances = [50, 40, 30, 20, 10, 5]
  const lives = [life('steady', 60, null), life('cron', 50, 40), life('cron', 30, 20), life('cron', 10, null)]
  assertMatch(t, findings({ members: [worker], rebalances, lives })[0], {
    cause: 'rebalances',
    sentences: [
      'billing is rebalancing repeatedly, 6 times in 50.0 s, because cron (10.0.0.7) keeps joining and leaving.',
      'It has joined 3 times. Each time, the other members pause while the partitions are reassigned.',
      'Keep that client running, or move it to a separate group.',
    ],
  })
  t.equal(
    causeOf({ members: [worker], rebalances, lives: lives.slice(1) }),
    'none',
    'a single client disrupts no other',
  )
  t.equal(causeOf({ members: [worker, member('idle', [])] }), 'more members than partitions')
  t.end()
})

t.test('open transactions, missing leaders, ACL denials and missing topics are reported', (t) => {
  const transaction = {
    transactionalId: 'invoices',
    state: 'Ongoing',
    producerId: 1,
    producerEpoch: 0,
    coordinator: 1,
    since: ago(60),
    timeoutMs: 900_000,
  }
  const place = {
    leader: 1,
    producerId: 1,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    firstOffset: 1,
    lastTimestamp: ago(60),
  }
  const held = { ...transaction, partitions: [{ ...place, topic: '__consumer_offsets', partition: 7 }] }
  const [holds] = findings({ areOffsetsHeld: true, transactions: [held] })
  assertMatch(t, holds, {
    cause: 'offsets held by a transaction',
    remedies: [{ command: 'samsa transaction abort invoices' }],
  })
  t.equal(causeOf({ areOffsetsHeld: true, transactions: [{ ...held, since: ago(2) }] }), 'none', 'in normal operation')

  const open = { ...transaction, partitions: [{ ...place, topic: 'orders', partition: 0 }] }
  const waiting = partition({ committed: 150, lastStable: 150, member: worker })
  t.equal(causeOf({ members: [worker], partitions: [waiting], transactions: [open] }), 'open transaction')
  t.equal(causeOf({ members: [worker], partitions: [partition({ leader: -1 })] }), 'no leader')
  const refusal = {
    ...worker,
    at: ago(1),
    principal: 'User:app',
    operation: 'read',
    resourceType: 'topic',
    resourceName: 'orders',
  }
  assertMatch(
    t,
    findings({ clients: { refusals: [refusal] } })[0]?.remedies[0]?.command,
    /acl allow app to read orders/,
  )
  assertMatch(t, findings({ missingTopics: ['ordres'] })[0]?.sentences[0], /does not exist\. Did you mean "orders"\?/)
  t.end()
})

t.test('records that a group missed because of retention or auto.offset.reset are reported', (t) => {
  const removed = partition({ committed: 100, start: 150, unread: records(150, 160) })
  assertMatch(
    t,
    findings({ members: [worker], partitions: [removed] })[0]?.sentences[0],
    /deleted 50 records before the group consumed them/,
  )
  const partitions = [partition({ member: worker })]
  const lives = [life('worker', 60, null)]
  const first = (offset: number) => ({
    fetches: [
      { clientId: 'worker', clientHost: '/10.0.0.7', at: now, positions: [{ topic: 'orders', partition: 0, offset }] },
    ],
  })
  const seen = { members: [worker], partitions, lives, commits: [[200, 50]] as const }
  t.equal(causeOf({ ...seen, clients: first(200) }), 'began at the end')
  t.equal(causeOf({ ...seen, clients: first(0) }), 'none', 'the group has consumed the records')
  assertMatch(
    t,
    findings(seen)[0],
    { cause: 'none', sentences: [/is healthy/, /If it did not receive the 200 records/] },
    'on Apache Kafka',
  )
  t.equal(
    causeOf({
      ...seen,
      commits: [
        [200, 500],
        [200, 50],
      ],
      clients: first(200),
    }),
    'none',
    'an existing group that resumed',
  )
  t.end()
})

t.test('growing lag, a backlog and quota throttling are reported', (t) => {
  const commits = [
    [10, 60],
    [60, 30],
    [100, 1],
  ] as const
  const behind = (producedPerMinute: number): readonly PartitionEvidence[] => [
    stuck({ end: 2000, member: worker, producedPerMinute }),
  ]
  assertMatch(
    t,
    findings({ members: [worker], partitions: behind(1000), commits })[0]?.sentences[0],
    /the lag is growing/,
  )
  assertMatch(
    t,
    findings({ members: [worker], partitions: behind(10), commits })[0]?.sentences[0],
    /catch up in about \d+ min/,
  )
  const big = [stuck({ end: 2000, member: worker, unread: [record(100, 'x'.repeat(100_000))] })]
  const quotas = [
    {
      entity: [{ entityType: 'client-id', entityName: 'worker' }],
      values: [{ key: 'consumer_byte_rate', value: 150_000 }],
    },
  ]
  t.equal(causeOf({ members: [worker], partitions: big, commits, quotas }), 'quota')
  t.end()
})

t.test('a suspected poison record is described by how it differs from the preceding records', (t) => {
  const differenceOf = (value: string | null, before = records(0, 20)) =>
    unusualRecord(before, [record(20, value)])?.difference
  t.equal(differenceOf('{"id":7}'), undefined)
  t.equal(differenceOf(null), 'it has no value (a tombstone)')
  t.equal(differenceOf('{"id":7'), 'its value is not valid JSON')
  t.equal(differenceOf('{"id":"7"}'), 'its field "id" is a string instead of a number')
  t.equal(differenceOf('{"name":"x"}'), 'it has no field "id"')
  assertMatch(t, differenceOf(`{"id":${'1'.repeat(5000)}}`), /has 5007 bytes/)
  t.equal(
    unusualRecord([], [record(0, ''), ...records(1, 9)])?.difference,
    'its value is empty',
    'the first of a partition',
  )
  t.equal(
    differenceOf('x', [record(0, 'a'), record(1, '{"a":1}'), record(2, null)]),
    undefined,
    'mixed formats give no baseline',
  )
  t.end()
})
