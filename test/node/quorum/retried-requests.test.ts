/** A request that took effect although its response was lost succeeds when it is retried. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { complete } from '../../../lib/common/steps.ts'
import type { DecidedRequest } from '../../../lib/node/controller/requests.ts'
import type { RequestOutcome } from '../../../lib/node/quorum/controller-codec.ts'
import { outcomeOfRetry, requestWithRetries } from '../../../lib/node/quorum/retried-requests.ts'
import { deferred } from '../../../storage/deferred.ts'
import { assertMatch, between, checkMatch } from '../../support/assertions.ts'
import { checkBackoff, pausesBetween } from '../../support/backoff.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { Cluster } from '../controller/cluster.ts'
import { watch } from './fake-replica.ts'
import { create } from './quorum-world.ts'

const corrected = (...args) => complete(outcomeOfRetry(...args))

function outcomeOf(cluster: Cluster, request: DecidedRequest): RequestOutcome {
  const { endOffset } = cluster.image
  try {
    return { kind: 'answered', response: cluster.do(request), endOffset }
  } catch (error) {
    if (error instanceof ApiError) return { kind: 'refused', error, endOffset }
    throw error
  }
}

/** Two partitions: one whose leader is not the preferred one, and one that is being reassigned. */
function cluster(): Cluster {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }])
  cluster.create([{ name: 'a', assignments: [1, 2].map((first, partition) => ({ partition, replicas: [first, 3] })) }])
  cluster.setIsr('a', [1, 3], 3)
  cluster.do(reassign([2, 1]))
  return cluster
}

function reassign(replicas: readonly number[] | null): DecidedRequest {
  const partitions = [{ topic: 'a', partition: 1, replicas }]
  return { kind: 'alterPartitionReassignments', partitions, allowReplicationFactorChange: true }
}

const topicId = cluster().image.topicsByName.get('a')?.topicId ?? ''
const requests: readonly DecidedRequest[] = [
  { kind: 'deleteTopics', topicIds: [topicId] },
  { kind: 'createPartitions', topics: [{ name: 'a', count: 3, assignments: null }], validateOnly: false },
  { kind: 'electLeaders', election: 'preferred', partitions: [{ topic: 'a', partition: 0 }] },
  reassign(null),
  { kind: 'unregisterBroker', brokerId: 2 },
]

for (const request of requests)
  t.test(request.kind, (t) => {
    const on = cluster()
    const before = on.image
    const first = outcomeOf(on, request)
    t.equal(first.kind, 'answered')
    const again = outcomeOf(on, request)
    t.strictNotSame(again, { ...first, endOffset: on.image.endOffset }, 'by itself, the retry fails')
    assertMatch(t, corrected(request, again, before, on.image), {
      kind: 'answered',
      response: first.kind === 'answered' ? first.response : {},
    })
    t.end()
  })

t.test('a retried controller request keeps its error if the first attempt did not make the change', (t) => {
  const on = cluster()
  on.do(reassign(null))
  const before = on.image
  assertMatch(t, corrected(reassign(null), outcomeOf(on, reassign(null)), before, on.image), {
    response: { partitions: [{ failed: { error: 'NO_REASSIGNMENT_IN_PROGRESS' } }] },
  })
  t.end()
})

t.test('a rejected retry of a voter change succeeds only if the rejection shows the requested state', async (t) => {
  const voters = [1, 2].flatMap((id) => ['old', 'new'].map((directoryId) => ({ id, directoryId })))
  const image = { ...cluster().image, voters: { offset: 0, voters: [voters[0], voters[3]] } }
  for (const voter of voters)
    for (const name of ['DUPLICATE_VOTER', 'VOTER_NOT_FOUND', 'INVALID_REQUEST'] as const) {
      const rejection: RequestOutcome = { kind: 'refused', error: new ApiError(name), endOffset: 1 }
      t.strictSame(
        (['addVoter', 'removeVoter'] as const).map(
          (kind) => corrected({ kind, voter }, rejection, image, image).kind === 'answered',
        ),
        [name === 'DUPLICATE_VOTER' && image.voters.voters.includes(voter), name === 'VOTER_NOT_FOUND'],
      )
    }
})

const answered = (response) => ({ kind: 'answered', response, endOffset: 1 })

t.test('an error of a retry is cleared only if it is the expected one and the metadata shows the change', async (t) => {
  const partition = (fields) => ({ leader: 1, replicas: [1], addingReplicas: [], removingReplicas: [], ...fields })
  const imageWith = (...partitions) => ({ topicsByName: new Map([['a', { partitions }]]) })
  const sized = (count) => imageWith(...Array(count).fill(partition()))
  const [moving, led] = [imageWith(partition({ replicas: [2, 1], addingReplicas: [2] })), imageWith(partition())]
  const grow = [requests[1], 'topics', 'INVALID_PARTITIONS']
  const elect = [requests[2], 'partitions', 'ELECTION_NOT_NEEDED']
  const cancel = [reassign(null), 'partitions', 'NO_REASSIGNMENT_IN_PROGRESS']
  const cases = [
    [...grow, sized(2), sized(3), true],
    [...grow, sized(3), sized(3), false],
    [...grow, sized(2), sized(4), false],
    [...elect, led, imageWith(partition({ leader: 2 })), true],
    [...elect, led, led, false],
    [...cancel, moving, led, true],
    [...cancel, moving, imageWith(partition({ replicas: [2, 1] })), false],
    [...cancel, sized(0), led, false],
  ]
  await checkCombinations(t, { row: cases, isExpected: booleans }, ({ row, isExpected }) => {
    const [request, field, error, before, after, isDone] = row
    const item = { name: 'a', topic: 'a', partition: 0, failed: { error: isExpected ? error : 'INVALID_REQUEST' } }
    deepStrictEqual(
      corrected(request, answered({ [field]: [item] }), before, after),
      answered({ [field]: [isDone && isExpected ? { ...item, failed: undefined } : item] }),
    )
  })
})

t.test('all other outcomes of a retry are kept', async (t) => {
  const on = cluster()
  const creation = create('b', 'AAAAAAAAAAAAAAAAAAAAAg')
  on.do(creation)
  const rejection = { kind: 'refused', error: new ApiError('INVALID_REQUEST'), endOffset: 1 }
  const cases = [
    [requests[0], { kind: 'unknown' }],
    [requests[0], rejection],
    [{ kind: 'unregisterBroker', brokerId: 2 }, rejection],
    [{ kind: 'allocateProducerIds' }, answered({ first: 0, count: 1 })],
    [creation, answered({ topics: [{ name: 'b', failed: { error: 'POLICY_VIOLATION' } }] })],
  ]
  for (const [request, outcome] of cases)
    t.strictSame(corrected(request, outcome, on.image, on.image, [request]), outcome)
})

t.test('a retried deletion of ACLs or credentials reports what the first attempt has deleted', async (t) => {
  const on = cluster()
  const acls = ['User:a', 'User:b', 'User:c'].map((principal) => ({
    resourceType: 'topic',
    patternType: 'literal',
    resourceName: 'a',
    principal,
    host: '*',
    operation: 'read',
    permission: 'allow',
  }))
  const [mechanism, key] = ['SCRAM-SHA-256', Buffer.alloc(32)]
  const credential = { user: 'a', mechanism, iterations: 4096, salt: key, storedKey: key, serverKey: key }
  on.do({ kind: 'createAcls', acls })
  on.do({ kind: 'alterCredentials', deletions: [], upsertions: [credential] })
  const before = on.image
  const retry = (request) => {
    on.do(request)
    return corrected(request, outcomeOf(on, request), before, on.image).response
  }
  const deletion = { kind: 'deleteAcls', filters: [{ principal: 'User:b' }, { principal: 'User:a' }] }
  assertMatch(t, retry(deletion), { deleted: [[acls[1]], [acls[0]]] })
  assertMatch(
    t,
    corrected(deletion, answered({ deleted: [[acls[1]], []] }), before, before).response,
    { deleted: [[acls[1]], [acls[0]]] },
    'a broker that has not replayed the deletion reports it too',
  )
  assertMatch(
    t,
    corrected(deletion, answered({ deleted: [[acls[1]], []] }), on.image, on.image).response,
    { deleted: [[acls[1]], []] },
    'an ACL that only the controller knew is reported',
  )
  const deletions = ['a', 'b'].map((user) => ({ user, mechanism }))
  assertMatch(t, retry({ kind: 'alterCredentials', deletions, upsertions: [] }), {
    users: [
      { user: 'a', failed: undefined },
      { user: 'b', failed: { error: 'RESOURCE_NOT_FOUND' } },
    ],
  })
})

t.test('a request is resent with a growing backoff, and fails only when all its attempts have failed', async (t) => {
  await checkCombinations(t, { limitMs: [1000, 6000, 60_000] }, async ({ limitMs }) => {
    const [clock, attempts, error] = [new SimulatedClock(), [], new Error('timeout')]
    const request = () => {
      attempts.push({ atMs: clock.monotonic(), ...deferred() })
      return attempts.at(-1).promise
    }
    const response = watch(requestWithRetries({ clock, peers: { request } }, {}, {}, limitMs, () => true))
    await clock.pass(limitMs)
    const pauses = pausesBetween(attempts.map(({ atMs }) => atMs))
    checkBackoff(pauses, limitMs)
    checkMatch(pauses[0], between(50, 2000), 'first pause')
    checkMatch(attempts.at(-1).atMs, between(1, limitMs - 1), 'last attempt')
    for (const { reject } of attempts) {
      deepStrictEqual(response.result, 'pending')
      reject(error)
      await clock.pass(0)
    }
    deepStrictEqual(response.result, error)
  })
})
