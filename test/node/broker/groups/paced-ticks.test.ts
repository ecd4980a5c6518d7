/** Timers of many partitions that expire together do not block the event loop. */
import t from 'tap'
import { partitionOfKey } from '../../../../lib/common/partition-of-key.ts'
import { offsetsTopic } from '../../../../lib/node/broker/groups/group-coordinator.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { GroupRequest } from '../../../../lib/node/coordinator/groups/requests.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { plainCommit } from '../../coordinator/plain-requests.ts'
import { type Fixture, heldBroker, plainGroups, turns } from '../fixture.ts'
import type { HeldLogs } from '../held-logs.ts'

const partitions = 20
const day = 86_400_000

/** A group for every partition of the offsets topic. */
const groupIds = Array.from({ length: partitions }, (_, index) => {
  for (let at = 0; ; at++) if (partitionOfKey(`g${at}`, partitions) === index) return `g${at}`
})

const caller = { clientId: 'c', clientHost: '/', randomId: 'A'.repeat(22) }

function commit({ broker }: Fixture<HeldLogs>, groupId: string): Promise<unknown> {
  const request: GroupRequest<'offsetCommit'> = {
    ...plainCommit,
    kind: 'offsetCommit',
    groupId,
    offsets: [{ topicId: zeroUuid, topic: 'a', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }],
  }
  return broker.groups.handle('offsetCommit', request, caller, new AbortController().signal)
}

const groupsOf = async ({ broker }: Fixture<HeldLogs>): Promise<readonly string[]> =>
  (await broker.groups.list()).groups.map(({ groupId }) => groupId)

t.test('groups that expire together are deleted over several event loop turns, without a shard reload', async (t) => {
  const f = await heldBroker()
  await f.topic(offsetsTopic, partitions)
  await turns(20)
  for (const groupId of groupIds) assertMatch(t, await commit(f, groupId), { errors: ['NONE'] })

  // From now on each reading of the clock takes 3 ms.
  const read = f.clock.monotonic.bind(f.clock)
  f.clock.monotonic = (): number => {
    f.clock.suspend(3)
    return read()
  }
  const taken: number[] = []
  let left = partitions
  f.clock.suspend(plainGroups.offsetsRetentionMs + day)
  for (let turn = 0; turn < 200 && left > 0; turn++) {
    f.clock.advance(1)
    const now = (await groupsOf(f)).length
    taken.push(left - now)
    left = now
    await turns(1)
  }
  t.equal(left, 0, 'all groups are deleted')
  t.ok(Math.max(...taken) <= 5, `${taken.join(', ')} groups in each turn`)
  assertMatch(t, await commit(f, groupIds[3] ?? ''), { errors: ['NONE'] })
})
