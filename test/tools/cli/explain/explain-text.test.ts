/** Tests the output of `samsa explain`: event descriptions, and diagnoses with advice. */
import t from 'tap'
import type {
  CurrentBroker,
  HistoryEvent,
  CurrentPartition,
  PartitionState,
  TopicHistory,
} from '../../../../lib/client/admin/history.ts'
import { diagnose } from '../../../../lib/tools/cli/explain/diagnosis.ts'
import { describeEvent } from '../../../../lib/client/admin/history-text.ts'
import { settledPartition } from '../../../node/metadata/plain-records.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'

const whole: PartitionState = { ...settledPartition, leader: 1, replicas: [1, 2, 3], isr: [3, 1, 2] }
const unknown: PartitionState = {
  leader: null,
  replicas: null,
  isr: null,
  elr: null,
  lastKnownElr: null,
  addingReplicas: null,
  removingReplicas: null,
}

type Changed = Extract<HistoryEvent, { readonly kind: 'changed' }>

function textOf(
  after: Partial<PartitionState>,
  why: Partial<Changed> = {},
  before: PartitionState = whole,
  previousEpoch?: number,
): string {
  const none = {
    offset: 7,
    timestamp: 1,
    kind: 'changed',
    partition: 0,
    leaderEpoch: 4,
    reason: null,
    because: -1,
    fencing: null,
    election: null,
  } as const
  return describeEvent({ ...none, before, after: { ...before, ...after }, ...why }, previousEpoch).text
}

t.test('describes leader changes and their causes', (t) => {
  t.equal(
    textOf(
      { leader: 2, isr: [2, 3] },
      { reason: 'brokerFenced', because: 1, fencing: 'connectionLost', election: 'inSync' },
    ),
    'node 2 is leader (epoch 4): node 1 was fenced (connection lost); node 2 was in sync. In sync: 2, 3.',
  )
  t.equal(
    textOf({ leader: -1, isr: [], elr: [2] }, { reason: 'brokerFenced', because: 2, fencing: 'sessionTimeout' }),
    'no leader (epoch 4): node 2 was fenced (session timeout); no live replica is known to hold all acknowledged records. In sync: none; eligible as leader: 2.',
  )
  t.equal(
    textOf(
      { leader: 3, isr: [3] },
      { reason: 'uncleanElection', election: 'unclean' },
      { ...whole, leader: -1, isr: [] },
    ),
    'node 3 is leader (epoch 4): an unclean leader election was requested; node 3 was out of sync: ACKNOWLEDGED RECORDS MAY BE LOST. In sync: 3.',
  )
  assertMatch(
    t,
    textOf(
      { leader: 2 },
      { reason: 'brokerReturned', because: 2, election: 'eligible' },
      { ...whole, leader: -1, isr: [] },
    ),
    /^node 2 is leader \(epoch 4\): node 2 came back; node 2 was out of sync, but eligible: no record was acknowledged without it\./,
  )
  assertMatch(
    t,
    textOf({ leader: 2 }, { election: 'lastKnown' }, { ...whole, leader: -1, isr: [] }),
    /node 2 was the last leader: RECORDS .+ MAY BE LOST/,
  )
  t.equal(
    textOf({ leader: 3 }, { reason: 'balancing' }),
    'node 3 is leader (epoch 4): automatic return to the preferred leader; node 3 was in sync. In sync: 1, 2, 3.',
  )
  t.equal(
    textOf({}, { reason: 'brokerRegistered', because: 1 }, whole, 3),
    'node 1 stays leader (epoch 4): node 1 restarted.',
  )
  t.equal(textOf({ leader: 2 }, { leaderEpoch: -1 }, unknown), 'node 2 is leader.', 'unknown parts are left out')
  t.end()
})

t.test('describes ISR changes and their causes', (t) => {
  t.equal(
    textOf({ isr: [1, 2] }, { reason: 'leaderAsked' }),
    'node 3 left the ISR: it fell behind the leader, node 1. In sync: 1, 2.',
  )
  t.equal(
    textOf({ isr: [1] }, { reason: 'leaderAsked' }),
    'nodes 3 and 2 left the ISR: they fell behind the leader, node 1. In sync: 1.',
  )
  t.equal(
    textOf({ isr: [1, 2] }, { reason: 'brokerFenced', because: 3, fencing: 'shutDown' }),
    'node 3 left the ISR: it was fenced (it was stopped). In sync: 1, 2.',
  )
  t.equal(
    textOf({ isr: [1, 2] }, { reason: 'brokerDiskFull', because: 3 }),
    'node 3 left the ISR: its disk is full or stalled. In sync: 1, 2.',
  )
  t.equal(
    textOf({ isr: [1, 2] }, { reason: 'brokerLostLog', because: 3 }),
    'node 3 left the ISR: it may have lost records (its machine went down, or its disk was replaced or damaged), and must catch up first. In sync: 1, 2.',
  )
  t.equal(
    textOf({ isr: [1, 2, 3] }, { reason: 'leaderAsked' }, { ...whole, isr: [1, 2] }),
    'node 3 rejoined the ISR: it caught up with the leader, node 1. In sync: 1, 2, 3.',
  )
  assertMatch(
    t,
    textOf({ isr: [1, 2, 3] }, { reason: 'leaderAsked' }, { ...whole, isr: [1, 2], addingReplicas: [3] }),
    /^node 3 joined the ISR: it caught up with/,
    'a new replica',
  )
  t.equal(textOf({ isr: [1, 2] }, {}, unknown), 'the ISR changed. In sync: 1, 2.')
  t.equal(
    textOf({ elr: [3] }, { reason: 'configChanged' }),
    'node 3 can become leader if the ISR is empty: a config changed.',
  )
  t.end()
})

t.test('describes reassignments and topic-level events', (t) => {
  t.equal(
    textOf({ replicas: [1, 2, 3, 4], addingReplicas: [4], removingReplicas: [3] }, { reason: 'reassignment' }),
    'reassignment started, adding node 4, removing node 3: a reassignment was requested.',
  )
  t.equal(
    textOf(
      { replicas: [1, 2, 4], isr: [1, 2, 4], addingReplicas: [], removingReplicas: [] },
      { reason: 'reassignmentStep' },
      { ...whole, replicas: [1, 2, 3, 4], isr: [1, 2, 3, 4], addingReplicas: [4], removingReplicas: [3] },
    ),
    'replicas are now 1, 2, 4 and node 3 left the ISR: the remaining replicas have caught up. In sync: 1, 2, 4.',
  )
  const place = { offset: 1, timestamp: 1 }
  t.equal(describeEvent({ ...place, kind: 'deleted' }, undefined).text, 'topic deleted')
  t.equal(
    describeEvent({ ...place, kind: 'created', partition: 0, leaderEpoch: 2, after: whole }, undefined).text,
    'created: node 1 is leader (epoch 2). Replicas: 1, 2, 3. In sync: 1, 2, 3.',
  )
  t.equal(
    describeEvent({ ...place, kind: 'configured', scope: 'topic', name: 'min.insync.replicas', value: null }, undefined)
      .text,
    'min.insync.replicas reset to its default',
  )
  t.equal(
    describeEvent(
      { ...place, kind: 'configured', scope: 'cluster', name: 'min.insync.replicas', value: '2' },
      undefined,
    ).text,
    'min.insync.replicas set to 2 (default of the cluster)',
  )
  t.equal(
    textOf({ isr: [1, 2] }, { reason: 'of a later release' }),
    'node 3 left the ISR: of a later release. In sync: 1, 2.',
  )
  t.end()
})

const since = { offset: 9, timestamp: 5 }
const broker = (brokerId: number, more: Partial<CurrentBroker> = {}): CurrentBroker => ({
  brokerId,
  state: 'alive',
  reason: null,
  since,
  isDiskFull: false,
  isShuttingDown: false,
  ...more,
})
const fenced = { state: 'fenced', reason: 'connectionLost' } as const

function diagnosisOf(state: Partial<PartitionState>, brokers: readonly CurrentBroker[]) {
  const partition: CurrentPartition = {
    partition: 3,
    leaderEpoch: 4,
    state: { ...whole, ...state },
    leaderSince: since,
    isrSince: since,
  }
  const history: TopicHistory = {
    events: [],
    isCutOff: false,
    logStart: null,
    partitions: [partition],
    minInsyncReplicas: 2,
    brokers,
    answeredBy: 'h:1',
  }
  const { health, text, advice } = diagnose(partition, history, {
    topic: 'orders',
    nodes: [],
    startCommand: (id) => `start ${id}`,
    formatTime: () => '12:00',
  })
  return { health, text, advice: advice.join('\n') }
}

t.test("diagnoses a partition's health, and suggests a fix", (t) => {
  t.strictSame(
    diagnosisOf(
      {},
      [1, 2, 3].map((id) => broker(id)),
    ),
    { health: 'healthy', text: 'node 1 has been leader since 12:00 (epoch 4). In sync: 1, 2, 3.', advice: '' },
  )
  const one = diagnosisOf({ isr: [1, 2] }, [broker(1), broker(2), broker(3, fenced)])
  assertMatch(t, one, { health: 'underReplicated', text: /In sync: 1, 2 \(replicas: 1, 2, 3\)\.$/ })
  assertMatch(
    t,
    one.advice,
    /^Node 3 has been fenced since 12:00: connection lost[^]*Reads and writes work[^]*To do: start node 3 \(start 3\)/,
  )
  const two = diagnosisOf({ isr: [1], elr: [2] }, [broker(1), broker(2, fenced), broker(3, { isDiskFull: true })])
  t.equal(two.health, 'underMinIsr')
  assertMatch(
    t,
    two.advice,
    /Node 2 has been fenced.+It holds all acknowledged records\.\nNode 3 is alive, but its disk is full[^]*acks=all are rejected: min\.insync\.replicas requires 2 in-sync replicas, but there is 1\.[^]*start node 2/,
  )
  const none = diagnosisOf({ leader: -1, isr: [], elr: [1, 2] }, [broker(1, fenced), broker(2, fenced), broker(3)])
  t.equal(none.health, 'offline')
  assertMatch(t, none.text, /^no leader/)
  assertMatch(
    t,
    none.advice,
    /start one of nodes 1 and 2 \(start 1; start 2\)\. The first one becomes leader, and nothing is lost/,
  )
  assertMatch(
    t,
    none.advice,
    /"samsa leader elect --unclean --topics orders --partition 3" makes node 3 leader\. Records that only other replicas have are LOST\./,
  )
  assertMatch(
    t,
    diagnosisOf({ leader: -1, isr: [], elr: [1] }, [broker(1, fenced), broker(2), broker(3)]).advice,
    /start node 1 \(start 1\)\. It becomes leader, and nothing is lost\./,
  )
  const lost = diagnosisOf({ leader: -1, isr: [], lastKnownElr: [2] }, [
    broker(1, { state: 'unregistered' }),
    broker(2, fenced),
    broker(3, fenced),
  ])
  assertMatch(
    t,
    lost.advice,
    /Node 1 has been unregistered[^]*start nodes 1, 2 and 3 \(start 1; start 2; start 3\)\. No replica is known to hold all/,
  )
  assertExcludes(t, lost.advice, /unclean/, 'no live replica could lead')
  const hopeless = diagnosisOf({ leader: -1, isr: [] }, [broker(1), broker(2), broker(3)])
  assertMatch(
    t,
    hopeless.advice,
    /No replica is known to hold all acknowledged records\. The controller compares the logs of the live replicas/,
  )
  assertExcludes(t, hopeless.advice, /start/, 'all are alive')
  assertMatch(
    t,
    diagnosisOf({ isr: [1, 2] }, [broker(1), broker(2), broker(3)]).advice,
    /Node 3 has been alive since 12:00, but is out of sync/,
  )
  t.equal(
    diagnosisOf({ isr: [1, 2], addingReplicas: [3] }, [broker(1), broker(2), broker(3)]).health,
    'healthy',
    'a replica that is being added is not missing',
  )
  t.end()
})

t.test('reports a stalled replica that is still in the ISR', async (t) => {
  const state = { leader: 1, replicas: [1, 2], isr: [1, 2] }
  const stall = {
    partition: 0,
    leader: 1,
    replica: 2,
    endOffset: 7,
    leaderEndOffset: 9,
    stalledMs: 12_000,
    isInSync: true,
    waitingFor: 'follower',
  }
  const { style, advice } = diagnose(
    { partition: 0, state, leaderSince: { offset: -1 } },
    { minInsyncReplicas: 1, brokers: [] },
    { stalledReplicas: [stall, { ...stall, partition: 1 }] },
  )
  t.equal(style, 'yellow')
  t.strictSame(advice, [
    'Node 2 is stalled: it has been at offset 7 for 12.0 s, and the leader is at offset 9.',
    'Consumers and writes with acks=all wait until node 2 advances or leaves the ISR.',
    'To do: check the log and the disk of node 2, and its connection to node 1.',
  ])
})
