/**
 * AlterPartitionReassignments, ListPartitionReassignments and ElectLeaders: the requests that reach the quorum, and how
 * its results are encoded.
 */
import t from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { electLeaders } from '../../../../lib/protocol/schemas/43-elect-leaders.ts'
import { alterPartitionReassignments } from '../../../../lib/protocol/schemas/45-alter-partition-reassignments.ts'
import { listPartitionReassignments } from '../../../../lib/protocol/schemas/46-list-partition-reassignments.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { noChange } from '../../controller/cluster.ts'
import { NodeOfSeveral } from '../several-nodes.ts'

const topicId = 'topicAAAAAAAAAAAAAAAAA'

function node(): NodeOfSeveral {
  const made = new NodeOfSeveral()
  made.register([1, 2, 3])
  made.topic('t', topicId, '1 1,2/1,2', '2 2/2,3,1', '3 3/3')
  const move = { replicas: [3, 1, 2], addingReplicas: [3, 1], removingReplicas: [2], reason: 'reassignment' } as const
  made.replay({ ...noChange, topicId, partition: 1, ...move })
  return made
}

t.test('reassignments are forwarded to the controller, and a result is returned for each partition', async (t) => {
  const on = node()
  on.quorum.answers.set('alterPartitionReassignments', {
    partitions: [
      { topic: 't', partition: 0, failed: undefined },
      { topic: 't', partition: 1, failed: { error: 'NO_REASSIGNMENT_IN_PROGRESS', message: 'nothing' } },
      {
        topic: 'u',
        partition: 0,
        failed: { error: 'UNKNOWN_TOPIC_OR_PARTITION', message: 'Unable to find a topic named u.' },
      },
    ],
  })
  const topics = [
    {
      name: 't',
      partitions: [
        { partitionIndex: 0, replicas: [3, 1] },
        { partitionIndex: 1, replicas: null },
      ],
    },
    { name: 'u', partitions: [{ partitionIndex: 0, replicas: [] }] },
  ]
  const response = await on.request(alterPartitionReassignments, 1, {
    timeoutMs: 7000,
    allowReplicationFactorChange: false,
    topics,
  })
  t.strictSame(on.quorum.asked, [
    {
      timeoutMs: 7000,
      request: {
        kind: 'alterPartitionReassignments',
        allowReplicationFactorChange: false,
        partitions: [
          { topic: 't', partition: 0, replicas: [3, 1] },
          { topic: 't', partition: 1, replicas: null },
          { topic: 'u', partition: 0, replicas: [] },
        ],
      },
    },
  ])
  assertMatch(t, response, { errorCode: 0, errorMessage: null, allowReplicationFactorChange: false })
  t.strictSame(
    response.responses.map(({ name, partitions }) => [
      name,
      partitions.map(({ errorCode, errorMessage }) => [errorName(errorCode), errorMessage]),
    ]),
    [
      [
        't',
        [
          ['NONE', null],
          ['NO_REASSIGNMENT_IN_PROGRESS', null],
        ],
      ],
      ['u', [['UNKNOWN_TOPIC_OR_PARTITION', 'Unable to find a topic named u.']]],
    ],
  )
  await on.request(alterPartitionReassignments, 0, { topics })
  assertMatch(
    t,
    on.quorum.asked[1]?.request,
    { allowReplicationFactorChange: true },
    'before version 1, the replication factor may always change',
  )
  assertMatch(t, await on.request(alterPartitionReassignments, 0, { topics: [] }), {
    errorCode: 0,
    errorMessage: '',
    responses: [],
  })
  t.equal(on.quorum.asked.length, 2, 'an empty request does not reach the quorum')
  on.quorum.answers.clear()
  assertMatch(
    t,
    await on.request(alterPartitionReassignments, 1, { topics }),
    { errorCode: 41, responses: [] },
    'without an active controller',
  )
})

t.test('only ongoing reassignments are listed', async (t) => {
  const on = node()
  const list = async (topics: { name: string; partitionIndexes: number[] }[] | null) =>
    (await on.request(listPartitionReassignments, 0, { topics })).topics
  const moving = {
    name: 't',
    partitions: [{ partitionIndex: 1, replicas: [3, 1, 2], addingReplicas: [3, 1], removingReplicas: [2] }],
  }
  assertMatch(t, await list(null), [moving])
  assertMatch(
    t,
    await list([
      { name: 't', partitionIndexes: [2, 1, 1, 99, -1] },
      { name: 'nope', partitionIndexes: [0] },
    ]),
    [moving],
  )
  t.equal((await list([{ name: 't', partitionIndexes: [1, 1] }]))[0]?.partitions.length, 1)
  t.strictSame(await list([{ name: 't', partitionIndexes: [0, 2] }]), [])
  t.strictSame(await list([]), [])
})

t.test(
  'ElectLeaders supports elections for all partitions and unclean elections, and rejects unknown types',
  async (t) => {
    const on = node()
    on.quorum.answers.set('electLeaders', { partitions: [{ topic: 't', partition: 2, failed: undefined }] })
    assertMatch(t, await on.request(electLeaders, 2, { electionType: 1, topicPartitions: null }), {
      errorCode: 0,
      replicaElectionResults: [{ topic: 't', partitionResult: [{ partitionId: 2, errorCode: 0 }] }],
    })
    assertMatch(t, on.quorum.asked[0]?.request, { kind: 'electLeaders', election: 'unclean', partitions: null })
    await on.request(electLeaders, 0, { topicPartitions: [{ topic: 't', partitions: [0] }] })
    assertMatch(t, on.quorum.asked[1]?.request, { election: 'preferred', partitions: [{ topic: 't', partition: 0 }] })
    const refused = await on.request(electLeaders, 2, {
      electionType: 2,
      topicPartitions: [{ topic: 't', partitions: [0] }],
    })
    t.equal(errorName(refused.errorCode), 'INVALID_REQUEST')
  },
)
