/** A request that took effect although its response was lost succeeds when it is retried. */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import type { DecidedRequest } from '../../../lib/node/controller/requests.ts'
import type { RequestOutcome } from '../../../lib/node/quorum/controller-codec.ts'
import { outcomeOfRetry } from '../../../lib/node/quorum/retried-requests.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Cluster } from '../controller/cluster.ts'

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
    assertMatch(t, outcomeOfRetry(request, again, before, on.image), {
      kind: 'answered',
      response: first.kind === 'answered' ? first.response : {},
    })
    t.end()
  })

t.test('a retried controller request keeps its error if the first attempt did not make the change', (t) => {
  const on = cluster()
  on.do(reassign(null))
  const before = on.image
  assertMatch(t, outcomeOfRetry(reassign(null), outcomeOf(on, reassign(null)), before, on.image), {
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
          (kind) => outcomeOfRetry({ kind, voter }, rejection, image, image).kind === 'answered',
        ),
        [name === 'DUPLICATE_VOTER' && image.voters.voters.includes(voter), name === 'VOTER_NOT_FOUND'],
      )
    }
})
