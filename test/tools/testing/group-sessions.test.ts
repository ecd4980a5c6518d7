/** Tests that disconnected members are removed, even if their group has just moved to another coordinator. */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { heartbeat } from '../../../lib/protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../lib/protocol/schemas/13-leave-group.ts'
import type { ApiHandler, RequestContext } from '../../../lib/node/server/handler.ts'
import { GroupSessions } from '../../../lib/tools/testing/group-sessions.ts'
import { assertRejects } from '../../support/assertions.ts'

const context = { clientId: 'worker', apiVersion: 4, signal: AbortSignal.abort() } as unknown as RequestContext

async function expired(leave: () => unknown): Promise<void> {
  let now = 0
  const sessions = new GroupSessions(() => now)
  const api = (schema: ApiHandler['schema'], handle: ApiHandler['handle']) =>
    sessions.watch(1, { schema, handle } as ApiHandler, 45_000)
  api(leaveGroup, leave)
  const beat = api(heartbeat, () => ({ errorCode: 0 }))
  await beat.handle({ groupId: 'shop', memberId: 'worker-1', groupInstanceId: null, sessionTimeoutMs: 10_000 }, context)
  now = 10_000
  await sessions.expire(undefined)
}

t.test('an expired member is removed from its group, and only API errors from the removal are ignored', async (t) => {
  const calls: string[] = []
  await expired(() => calls.push('leave'))
  t.strictSame(calls, ['leave'])
  await expired(() => Promise.reject(new ApiError('NOT_COORDINATOR')))
  await assertRejects(
    t,
    expired(() => Promise.reject(new TypeError('a fault'))),
    TypeError,
  )
})
