/** A broker hands out each id of its blocks once, and asks for the next block shortly before it needs it. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { ApiError } from '../../../../lib/common/errors.ts'
import { ProducerIds } from '../../../../lib/node/broker/produce/producer-ids.ts'
import { assertRejects } from '../../../support/assertions.ts'
import { checkCombinations } from '../../../support/combinations.ts'

/** Creates the ids of node 1. Block n has 30 ids, starting at n * 1000. Requests fail with `errors` first. */
function allocating({ errors = [], brokers = new Map([[1, { brokerEpoch: 5 }]]) } = {}) {
  const requests = []
  const request = async (allocation) => {
    const first = 1000 * requests.push(allocation)
    await turn()
    if (errors.length > 0) throw errors.shift() as Error
    return { first, count: 30 }
  }
  return { ids: new ProducerIds({ image: { brokers }, request }, 1), requests }
}

t.test('concurrent callers get consecutive ids, and a block is prefetched in the last tenth of another', async (t) => {
  await checkCombinations(t, { callers: [1, 2, 7, 45] }, async ({ callers }) => {
    const { ids, requests } = allocating()
    for (let used = callers; used < 100; used += callers) {
      const given = await Promise.all(Array.from({ length: callers }, () => ids.next()))
      const indexes = given.map((_, index) => used - callers + index)
      deepStrictEqual(
        given,
        indexes.map((index) => 1000 * (1 + Math.floor(index / 30)) + (index % 30)),
      )
      await turn()
      deepStrictEqual(requests.length, 1 + Math.floor((used + 2) / 30))
    }
    deepStrictEqual(requests[0], { kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 5 })
  })
})

t.test('a failure of the controller is retriable, and an unexpected error is not hidden', async (t) => {
  const bug = new TypeError('a bug')
  const { ids, requests } = allocating({ errors: [new ApiError('STALE_BROKER_EPOCH'), bug], brokers: new Map() })
  await assertRejects(t, ids.next(), { error: 'COORDINATOR_LOAD_IN_PROGRESS' })
  await assertRejects(t, ids.next(), bug)
  t.strictSame([await ids.next(), requests[0].brokerEpoch], [3000, -1])
})
