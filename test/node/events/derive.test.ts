/** Each change of the metadata has one event and one sentence, and no event has a secret. */
import t from 'tap'
import { selectedPart } from '../../../lib/client/events/event-filter.ts'
import { eventText } from '../../../lib/client/events/event-text.ts'
import { withoutSecrets } from '../../../lib/node/events/secrets.ts'
import { electionRecord } from '../../../lib/node/metadata/election-note.ts'
import { assertExcludes } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { partitionRecord } from '../metadata/plain-records.ts'
import { change, config, fenced, Log, registered, topic } from './log.ts'

function cluster(): Log {
  const log = new Log()
  log.add(registered(1), registered(2), registered(3), ...topic('a', 'id-a', 200), ...topic('b'))
  return log
}

const textsOf = (events) => events.map((event) => eventText(event).text)
const voters = (...ids) => ({ type: 'voters', voters: ids.map((id) => ({ id, directoryId: 'd', address: 'a' })) })
const state = (fields) => ({ type: 'brokerState', brokerId: 1, brokerEpoch: 0, isDiskFull: false, ...fields })
const user = { user: 'bob\nsmith', mechanism: 'SCRAM-SHA-256' }
const credential = { type: 'scramCredential', ...user, salt: 'hunter2', storedKey: 'hunter2', serverKey: 'hunter2' }
const acl = { resourceType: 'topic', patternType: 'prefixed', resourceName: 'a', principal: 'User:bob', host: '*' }
const grant = { ...acl, operation: 'read', permission: 'allow' }
const quota = (value) => ({
  type: 'clientQuota',
  entity: { user: 'bob', clientId: null },
  key: 'producer_byte_rate',
  value,
})
const failover = { isr: [2, 3], reason: 'brokerFenced', because: 1, election: 'inSync' }
const failovers = range(200).map((partition) => change({ ...failover, partition, leader: partition < 199 ? 2 : 3 }))

/** Consecutive entries of one log, each with its sentences. */
const entries = [
  [[voters(1, 2)], 'The voters are 1, 2: nodes 1 and 2 were added.'],
  [[voters(1, 2)]],
  [[voters(2, 3)], 'The voters are 2, 3: node 3 was added and node 1 was removed.'],
  [[state({ isDiskFull: true })], 'Node 1 reported that its disk is full or stalled.'],
  [
    [state({ isShuttingDown: true })],
    'Node 1 reported that its disk accepts writes again.',
    'Node 1 began a graceful shutdown.',
  ],
  [
    [...failovers, fenced(1)],
    'Node 1 was fenced: connection lost (most likely its process died).',
    'Node 2 became leader of a/0-198, node 3 became leader of a/199, and node 1 left the ISR of a/0-199: node 1 was fenced (connection lost).',
  ],
  [[fenced(1, false)], 'Node 1 was unfenced, and can lead partitions.'],
  [[change({ isr: [3, 2], reason: 'leaderAsked' })]],
  [
    [change({ isr: [2, 3, 1], reason: 'leaderAsked' })],
    'a/0: node 1 rejoined the ISR: it caught up with the leader, node 2. In sync: 1, 2, 3.',
  ],
  [[change({ leader: 2 }), change({ leader: 2 })], 'a/0: node 2 stays leader (epoch 8).'],
  [
    [1, 2].map((partition) =>
      change({ partition, leader: 1, isr: [1], reason: 'uncleanElection', election: 'unclean' }),
    ),
    'Node 1 became leader of a/1-2, node 2 left the ISR of a/1-2, node 3 left the ISR of a/1-2, and node 1 joined the ISR of a/1-2: an unclean leader election was requested; RECORDS MAY BE LOST in a/1-2.',
  ],
  [
    [3, 4].map((partition) => change({ partition, removingReplicas: [1], reason: 'reassignment' })),
    'A reassignment started for a/3-4: a reassignment was requested.',
  ],
  [[1, 2].map((partition) => partitionRecord('id-b', partition, [1], 0)), 'Topic b got 2 more partitions.'],
  [[config('topic', 'b', 'retention.ms', '5')], 'Config retention.ms of topic b changed from its default to 5.'],
  [[config('topic', 'b', 'retention.ms', '5')]],
  [[config('topic', 'b', 'retention.ms')], 'Config retention.ms of topic b changed from 5 to its default.'],
  [[{ type: 'removeTopic', topicId: 'id-b' }], 'Topic b was deleted.'],
  [topic('b', 'id-again', 2), 'Topic b was created with 2 partitions and replication factor 3.'],
  [
    [config('broker', '1', 'ssl.key.password', 'hunter2')],
    'Config ssl.key.password of node 1 changed; its value is secret.',
  ],
  [[config('broker', '', 'of.a.plugin', 'hunter2')], 'Config of.a.plugin of all brokers changed; its value is secret.'],
  [[config('broker', '', 'of.a.plugin')], 'Config of.a.plugin of all brokers changed; its value is secret.'],
  [[credential], 'The SCRAM-SHA-256 password of user "bob\\nsmith" was created.'],
  [[credential], 'The SCRAM-SHA-256 password of user "bob\\nsmith" was replaced.'],
  [[{ type: 'removeScramCredential', ...user }], 'The SCRAM-SHA-256 password of user "bob\\nsmith" was deleted.'],
  [
    [{ type: 'acl', ...grant }],
    'An ACL was created: allow "User:bob" the operation read on every topic with the prefix "a".',
  ],
  [[quota(5)], 'Quota producer_byte_rate of user "bob" with the default client id changed from none to 5.'],
  [[quota(undefined)], 'Quota producer_byte_rate of user "bob" with the default client id changed from 5 to none.'],
  [[{ type: 'featureLevel', name: 'group.version', level: 1 }], 'Feature group.version changed from level 0 to 1.'],
  [[{ type: 'unregisterBroker', brokerId: 3, brokerEpoch: 0 }], 'Node 3 was unregistered.'],
]

t.test('each change has one sentence, and neither events nor records have a secret', async (t) => {
  const log = cluster()
  for (const [records, ...texts] of entries) t.strictSame(textsOf(log.add(...records)), texts)
  const printed = [log.events(), log.entries.map(({ records }) => records.map(withoutSecrets))]
  assertExcludes(t, JSON.stringify(printed), /hunter2/)
})

t.test('an election names its reason, unless an earlier release has won it', async (t) => {
  const log = cluster()
  log.epoch = 2
  t.strictSame(textsOf(log.add({ type: 'noOp' })), ['A controller was elected for epoch 2.'])
  t.strictSame(log.add({ type: 'noOp' }), [])
  log.epoch = 4
  t.strictSame(
    textsOf(log.add({ type: 'noOp' }, electionRecord({ nodeId: 1, previousNodeId: 0, reason: 'resigned' }))),
    ['Node 1 was elected controller for epoch 4: node 0, the previous controller, resigned.'],
  )
})

t.test('a filter selects whole events, and the matching partitions of a shared change', async (t) => {
  const log = cluster()
  log.add(...failovers, change({ ...failover, topicId: 'id-b', leader: undefined, isr: [1, 2], election: undefined }))
  log.add(config('topic', 'b', 'retention.ms', '5'))
  const select = (filter) => textsOf(log.events(1).flatMap((event) => selectedPart(event, filter) ?? []))
  const ofB = ['b/0: node 3 left the ISR: node 1 was fenced. In sync: 1, 2.', textsOf(log.events(2))[0]]
  t.strictSame(select({ topics: [{ topic: 'b' }] }), ofB)
  t.strictSame(select({ topics: [{ topic: 'b' }], kinds: ['isr'] }), [ofB[0]])
  t.strictSame(select({ topics: [{ topic: 'b' }], kinds: ['leader'] }), [])
  t.strictSame(select({ nodes: [3], kinds: ['leader'] }), [
    'a/199: node 3 is leader (epoch 6): node 1 was fenced; node 3 was in sync. In sync: 2, 3.',
  ])
  t.strictSame(select({ topics: [{ topic: 'a', partition: 199 }] }), select({ nodes: [3], kinds: ['leader'] }))
  t.strictSame(select({ since: 2000 }), [ofB[1]])
  t.strictSame(select({ until: 999 }), [])
})
