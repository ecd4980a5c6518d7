/** Tests which histories pass, fail and are inconclusive, and which output of a node is a crash. */
import t from 'tap'
import { crashesIn } from '../../../lib/tools/chaos/core/crashes.ts'
import { encodeEvent, parseEvent } from '../../../lib/tools/chaos/core/events.ts'
import { effectsText } from '../../../lib/tools/chaos/core/verdict.ts'
import { faultsOfNode } from '../../../lib/tools/chaos/scenario.ts'
import { range } from '../../support/range.ts'
import { check } from './history.ts'

const view = (t: number, change = {}) => ({
  ...{ e: 'view', t, broker: 1, partition: 0 },
  ...{ leader: 1, epoch: 0, isr: [1, 2], replicas: [1, 2], ...change },
})
const controller = (t: number, epoch: number) => ({ e: 'controller', t, leader: 3, epoch })
/** A fault from 10 s on. */
const fault = (kind: string, node: number, holdMs = 3000, what = kind) => [
  { e: 'fault', t: 10_000, id: node, kind, nodes: [node], what },
  { e: 'healed', t: 10_000 + holdMs, id: node },
]
const failover = { leader: 2, epoch: 1, isr: [2] }
const crash = { e: 'crash', t: 20_000, node: 2, reason: 'Error: bug', isDiskFault: false }
const acked = { e: 'acked', t: 10_000, producer: 0, partition: 0, seq: 0, count: 1, offset: 0 }
const overlapping = range(16).map((value) => ({
  e: 'admin',
  t: 1,
  operation: {
    resource: 'config',
    name: 'orders',
    action: 'set',
    value: String(value),
    outcome: 'ok',
    startedAt: 0,
    endedAt: 1,
    attempts: 1,
  },
}))

/** Judges a stored history of three nodes, of which 1 and 2 have the only partition. */
function judge(events: readonly object[], { begun = {}, ended = {}, controllers = [controller(0, 1)] } = {}) {
  const run = { seed: 1, seconds: 1, kinds: [], topic: 't', partitions: 1, nodes: [1, 2, 3], wallClock: 1 }
  const end = { reason: 'complete', recovered: true, isSettled: true, missedFaults: 0, crashes: 0, ends: [[0, 0]] }
  const history = [
    { e: 'begun', version: 1, ...run, replicationFactor: 2, minInsyncReplicas: 1, sessionTimeoutMs: 9000, ...begun },
    view(0),
    view(0, { broker: 2 }),
    ...controllers,
    { e: 'sent', t: 10_000, producer: 0, partition: 0, seq: 0, count: 1 },
    ...events,
    ...(ended === null ? [] : [{ e: 'ended', t: 20_000, ...end, ...ended }]),
  ]
  return check(history.map((event) => parseEvent(encodeEvent(event))))
}

const killed = fault('kill', 1)
const noFault = ['inconclusive', 'No fault was observed.']
const noEffect = [
  'inconclusive',
  'No fault had an effect on the load. A fault must hit a replica, the controller or a link between them for at least 0.5 s while records are sent, and a pause or a cut must outlast the session timeout of 9.0 s.',
]
const passed = (effects: string, faults = '1 of 1 fault') => ['passed', `${faults} had an effect: ${effects}.`]
const restarted = passed('0 leader changes, 0 elections, 1 replica restart')
const endured = passed('0 leader changes, 0 elections, 1 fault in force under load')
const lost = [
  'failed',
  'Worst anomaly: lost, after fault 1 at 10.0 s: kill.\npartition 0: record 0 of producer 0 was acknowledged at offset 0, but is missing at the end',
]

const cases = {
  'no fault': [judge([]), noFault],
  'a failover without a fault': [judge([view(11_000, failover)]), noFault],
  'a deliberate baseline': [judge([], { begun: { allowsNoEffect: true } }), ['passed', 'No fault was observed.']],
  'an isolation without a reaction': [judge(fault('cut', 1)), noEffect],
  'a failover that two brokers report': [
    judge([
      ...fault('cut', 1),
      view(12_000, { ...failover, broker: 2 }),
      view(13_000, failover),
      controller(12_000, 2),
    ]),
    passed('1 leader change, 1 election, 1 ISR shrink'),
  ],
  'a failover long before the fault': [judge([view(5000, failover), ...fault('cut', 1)]), noEffect],
  'a failover long after the fault': [judge([...fault('cut', 1), view(19_000, failover)]), noEffect],
  'a reassignment during the fault': [
    judge([...fault('cut', 1), view(11_000, { ...failover, replicas: [2] })]),
    noEffect,
  ],
  'a paused follower': [
    judge([...fault('pause', 2), view(12_000, { isr: [1] })]),
    passed('0 leader changes, 0 elections, 1 ISR shrink'),
  ],
  'a killed replica': [judge(fault('down', 2, 0)), restarted],
  'a killed node without a replica': [judge(fault('down', 3)), noEffect],
  'a killed controller without a replica': [
    judge([...fault('down', 3), controller(10_500, 2)]),
    passed('0 leader changes, 1 election'),
  ],
  'a killed node whose replica has moved away': [
    judge([view(5000, { isr: [1], replicas: [1] }), ...fault('down', 2)]),
    noEffect,
  ],
  'a killed node that gets a replica later': [
    judge([...fault('down', 3), view(17_000, { isr: [1, 3], replicas: [1, 3] })]),
    noEffect,
  ],
  'a clock skew of a former controller': [
    judge([{ ...controller(5000, 2), leader: 1 }, ...fault('skew', 3)]),
    noEffect,
  ],
  'two killed replicas': [
    judge([{ ...killed[0], nodes: [1, 2, 3] }, killed[1]]),
    passed('0 leader changes, 0 elections, 2 replica restarts'),
  ],
  'slow links of the only node': [judge(fault('slow', 1), { begun: { nodes: [1] } }), noEffect],
  'a slow link to a node without a role': [judge([{ ...fault('slow', 1)[0], peers: [4] }]), noEffect],
  'a slow link to the controller': [judge([{ ...fault('slow', 1)[0], peers: [3] }]), endured],
  'a full disk of a node without any role': [judge(fault('disk-full', 4)), noEffect],
  'a clock skew after the last record': [
    judge([
      { ...fault('skew', 1)[0], t: 15_000 },
      { ...fault('skew', 1)[1], t: 18_000 },
    ]),
    noEffect,
  ],
  'a fault in a history of 0.8.0, which has no elections': [
    judge(fault('down', 3), { controllers: [], ended: { isSettled: undefined } }),
    ['passed', 'This history of an earlier release does not show whether a fault had an effect.'],
  ],
  'a clock skew': [judge(fault('skew', 1)), endured],
  'a clock skew that ends immediately': [judge(fault('skew', 1, 100)), noEffect],
  'a slow link': [judge(fault('link', 1, 3000, 'link nodes 1, 2 (+400 ms)')), endured],
  'a slow link of a schedule to a node without a role': [
    judge([{ ...fault('link', 1, 3000, 'link nodes 1, 4 (+400 ms)')[0], nodes: [1, 4] }]),
    noEffect,
  ],
  'a cut link': [judge(fault('link', 1, 3000, 'link nodes 1, 2 (cut one way)')), noEffect],
  'a pause of the only node': [judge(fault('pause', 1), { begun: { nodes: [1] } }), endured],
  'a pause of one node of three': [judge(fault('pause', 1)), noEffect],
  'a client fault': [
    judge([...fault('client', 1), view(12_000, failover)]),
    ['inconclusive', 'No fault had an effect on the load.'],
  ],
  'one fault of two': [
    judge([...killed, ...fault('cut', 3)]),
    passed('0 leader changes, 0 elections, 1 replica restart', '1 of 2 faults'),
  ],
  'a missed fault': [
    judge(killed, { ended: { missedFaults: 1 } }),
    ['inconclusive', '1 fault could not be injected; the history shows why.'],
  ],
  'a killed run': [
    judge(killed, { ended: null }),
    [
      'inconclusive',
      'The history has no end event: the run was killed, and records lost near its end cannot be detected.',
    ],
  ],
  'an undecided search, even in a baseline': [
    judge(overlapping, { begun: { allowsNoEffect: true } }),
    ['inconclusive', 'Too many admin calls on "orders" overlap to decide whether they are linearizable.'],
  ],
  'a crash without a fault': [judge([crash], { ended: { crashes: 1 } }), ['failed', 'Node 2 crashed: Error: bug']],
  'an exit without a report': [
    judge(killed, { ended: { crashes: 1 } }),
    ['failed', 'Nodes exited unexpectedly 1 time.'],
  ],
  'a disk that the scenario has removed': [judge([...killed, { ...crash, isDiskFault: true }]), restarted],
  'a failed script': [judge([], { ended: { scenarioFailure: 'no' } }), ['failed', 'The scenario failed: no.']],
  'an unreadable partition': [
    judge(killed, { ended: { ends: [null] } }),
    ['failed', 'Could not read to the end of partition 0.'],
  ],
  'no recovery': [
    judge(killed, { ended: { recovered: false } }),
    [
      'failed',
      'Not recovered: after the last fault, some partitions did not become fully in sync and writable in time, or a workload did not finish.',
    ],
  ],
  'a record beyond a settled high watermark': [judge([acked, ...killed], { begun: { acks: 1 } }), lost],
  'such a record in a history of 0.8.0': [
    judge([acked, ...killed], { begun: { acks: 1 }, ended: { isSettled: undefined } }),
    [
      'inconclusive',
      'The final read did not wait for the high watermarks, so 1 acknowledged record beyond them may be lost or stored.',
    ],
  ],
  'the same with acks=all': [judge([acked, ...killed], { ended: { isSettled: undefined } }), lost],
}

t.test('results and their reasons', async (t) => {
  for (const [name, [{ result, reasons }, expected]] of Object.entries(cases))
    t.strictSame([result, ...reasons], expected, name)
})

t.test('a pause that stops the writes for longer than a session counts, although no quorum could react', async (t) => {
  const writes = [
    { ...acked, t: 9900 },
    { ...acked, t: 16_100, seq: 1, offset: 1 },
  ]
  const enduredWith = (sessionTimeoutMs: number) =>
    judge([writes[0], ...fault('pause', 1, 6000), writes[1]], { begun: { sessionTimeoutMs } }).effects.endured
  t.strictSame([enduredWith(2000), enduredWith(9000)], [1, 0])
  const text = effectsText(judge([writes[0], ...fault('pause', 1, 6000), writes[1]]))
  t.equal(text, 'Writes stopped for 6.0 s, but the cluster did not react to any fault.')
})

t.test('a gap in which no record was sent is not an outage', async (t) => {
  const sent = { e: 'sent', t: 16_000, producer: 0, partition: 0, seq: 1, count: 1 }
  const writes = [{ ...acked, t: 10_010 }, sent, { ...acked, t: 16_010, seq: 1, offset: 1 }]
  t.equal(judge([...fault('cut', 1, 6000), ...writes], { begun: { sessionTimeoutMs: 2000 } }).effects.endured, 0)
})

t.test('warns about a changed replication factor, and about a node that has lost its disk', async (t) => {
  const { warnings } = judge([...killed, view(15_000, { isr: [1], replicas: [1] }), { ...crash, isDiskFault: true }])
  t.strictSame(warnings, [
    'The replication factor changed from 2 to 1 during the run.',
    'Node 2 exited after a disk fault: Error: bug',
  ])
})

t.test('an observed fault names its peers, and a skew of 0 is no fault', async (t) => {
  const slow = { kind: 'slow', peers: [3], direction: 'both', delayMs: 50, lossRate: 0 }
  t.strictSame(faultsOfNode(1, 'running', [slow, { kind: 'skew', skewMs: 0 }]), [
    { kind: 'slow', nodes: [1], peers: [3], what: 'node 1: slow links with node 3 (+50 ms)' },
  ])
})

t.test('finds the crashes in a log', async (t) => {
  const entry = '{"level":30,"msg":"FATAL ERROR in a message\\nNode.js v20"}\n'
  const lostDirectory = 'its data directory node-1 was deleted, moved or replaced while it was running'
  const outputs = [
    ['(node:7) ExperimentalWarning: a feature\n'],
    ['samsa: port 9092 is in use\n'],
    ['file.js:1\n  throw error\n  ^\n\nTypeError: bug\n    at file.js:1\n\nNode.js v20.20.2\n', 'TypeError: bug'],
    ['----- Native stack trace -----\n\n 1: 0xb8 node::Abort()\n', 'the process was aborted'],
    ['FATAL ERROR: out of memory\n----- Native stack trace -----\n', 'FATAL ERROR: out of memory'],
    ['samsa: the node failed: the log has a gap\n', 'the log has a gap'],
    ['samsa: this is a bug, please report it: no leader\n', 'no leader'],
    [`samsa: the node failed: ${lostDirectory}\n`, `disk: ${lostDirectory}`],
    ['samsa: the node failed: writing the journal: EIO\n', 'disk: writing the journal: EIO'],
    ['Error: EIO\nNode.js v22.1.0\n', 'Error: EIO'],
  ]
  const crashes = crashesIn(1, outputs.map(([output]) => entry + output).join(''))
  t.strictSame(
    crashes.map(({ reason, isDiskFault }) => (isDiskFault ? `disk: ${reason}` : reason)),
    outputs.flatMap(([, reason]) => reason ?? []),
  )
})
