/** A broker forwards joins to the transaction coordinator, which may be on another node. */
import { deepStrictEqual, rejects } from 'node:assert'
import t from 'tap'
import { ApiError } from '../../../../lib/common/errors.ts'
import { Participants } from '../../../../lib/node/broker/transactions/participants.ts'
import { checkCombinations } from '../../../support/combinations.ts'

const topicsById = new Map(['a', 'b'].map((topicId) => [topicId, { name: `topic-${topicId}` }]))
const partitions = [
  ['a', 0],
  ['b', 0],
  ['a', 1],
].map(([topicId, partition]) => ({ topicId, partition }))

/** Returns node 1. Node `coordinatorId` coordinates all transactions, and passes requests to `handle`. */
function participant(coordinatorId, handle, { error = 'NONE', messages = [], isReachable = true } = {}) {
  const coordinator = { handle, coordinatorOf: () => ({ error, nodeId: coordinatorId }) }
  const ask = async (nodeId, joins) => {
    messages.push(joins.map(({ transactionalId }) => transactionalId))
    if (!isReachable) throw new Error('unreachable')
    return node(nodeId).answer(joins)
  }
  const node = (nodeId) => new Participants({ nodeId, image: () => ({ topicsById }), coordinator, ask })
  return node(1)
}

t.test('joins are batched per event loop turn, are never resent, and each gets its own errors', async (t) => {
  const messages = []
  const errors = { a: 'PRODUCER_FENCED', b: 'NONE', c: 'INVALID_TXN_STATE' }
  const node = participant(2, async ({ transactionalId }) => ({ error: errors[transactionalId] }), { messages })
  const join = (transactionalId) => node.join(transactionalId, 7, 0, partitions.slice(1), 'add')
  const results = [...(await Promise.all([join('a'), join('b')])), await join('c')]
  t.strictSame(
    results,
    Object.values(errors).map((error) => [error, error]),
  )
  t.strictSame(messages, [['a', 'b'], ['c']])
})

t.test('a local and a remote coordinator get the same request, and give the same result', async (t) => {
  const all = (error) => partitions.map(() => error)
  const outcomes = [
    [{ error: 'NONE' }, all('NONE')],
    [{ error: 'NONE', missing: [{ topic: 'topic-a', partitions: [0] }] }, ['TRANSACTION_ABORTABLE', 'NONE', 'NONE']],
    [{ error: 'PRODUCER_FENCED' }, all('PRODUCER_FENCED')],
    [new ApiError('NOT_COORDINATOR'), all('NOT_COORDINATOR')],
  ]
  const choices = { coordinatorId: [1, 2], how: ['add', 'verify'], outcome: outcomes }
  await checkCombinations(t, choices, async ({ coordinatorId, how, outcome: [response, expected] }) => {
    const requests = []
    const node = participant(coordinatorId, (request) => {
      requests.push(request)
      return response instanceof Error ? Promise.reject(response) : Promise.resolve(response)
    })
    deepStrictEqual(await node.join('x', 7, 3, partitions, how), expected)
    const unknown = [...partitions, { topicId: 'deleted', partition: 0 }]
    deepStrictEqual(await node.join('x', 7, 3, unknown, how), Array(4).fill('UNKNOWN_TOPIC_OR_PARTITION'))
    const named = [
      { topic: 'topic-a', partitions: [0, 1] },
      { topic: 'topic-b', partitions: [0] },
    ]
    const kind = how === 'add' ? { kind: 'addPartitions', version: 2 } : { kind: 'verifyPartitions' }
    deepStrictEqual(requests, [{ transactionalId: 'x', producerId: 7, producerEpoch: 3, partitions: named, ...kind }])
  })
})

t.test('a join without a reachable coordinator is retriable, and an unexpected error is not hidden', async (t) => {
  const bug = new TypeError('a bug')
  const join = (...options) =>
    participant(options[0], () => Promise.reject(bug), options[1]).join('x', 7, 0, [partitions[0]], 'add')
  t.strictSame(await join(1, { error: 'COORDINATOR_NOT_AVAILABLE' }), ['COORDINATOR_NOT_AVAILABLE'])
  t.strictSame(await join(2, { isReachable: false }), ['COORDINATOR_NOT_AVAILABLE'])
  await rejects(join(1), bug)
})
