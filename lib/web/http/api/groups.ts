/** `/api/groups`: lists consumer groups, reports their lag, resets their offsets and deletes them. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { throwError } from '../../../client/admin/changes.ts'
import { type GroupOfKind, groupPositions, setGroupPositions } from '../../../client/admin/group-positions.ts'
import { deleteGroups, describeGroup } from '../../../client/admin/groups.ts'
import {
  currentOffsets,
  type PlannedOffset,
  planOffset,
  type UniformTarget,
} from '../../../client/admin/offset-reset.ts'
import { ResponseError } from '../../../client/errors.ts'
import { assessGroup } from '../../../client/explain/explain-group.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import { HttpFailure } from '../failure.ts'
import { body, query, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { GroupProgress } from '../live/group-progress.ts'
import { Lags } from '../live/lags.ts'
import { viewGroups } from '../../../client/admin/views.ts'

const target = v.variant('kind', [
  v.strictObject({ kind: v.picklist(['earliest', 'latest']) }),
  v.strictObject({ kind: v.literal('offset'), value: whole(0) }),
  v.strictObject({ kind: v.literal('shift'), value: whole(-Number.MAX_SAFE_INTEGER) }),
  v.strictObject({ kind: v.literal('time'), timestamp: whole(0) }),
])
const reset = v.strictObject({
  to: target,
  /** The topic to reset. The default is all topics with committed offsets. */
  topic: v.optional(v.string()),
  partitions: v.optional(v.array(whole(0))),
  execute: v.optional(v.boolean(), false),
})

/** Creates the consumer group routes. */
export function groupRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/groups', async (context) => {
    const at = kafka.deps.clock.now()
    const { visible, gap } = await viewGroups(kafka.cluster, timeoutMs)
    return context.json({ at, groups: visible, incomplete: gap?.message })
  })
  const lags = new Lags(kafka)
  routes.get('/lags', async (context) => context.json(await lags.read()))
  routes.get('/lags/history', async (context) => {
    const scope = query(context, v.object({ group: v.optional(v.string()), topic: v.optional(v.string()) }))
    await lags.read()
    return context.json({ at: kafka.deps.clock.now(), points: lags.history.points(scope) })
  })
  routes.get('/groups/:group/explanation', async (context) => {
    const groupId = context.req.param('group')
    const assessment = await assessGroup(kafka.cluster, groupId, timeoutMs)
    lags.diagnoses.remember(groupId, assessment.findings)
    return context.json({ at: kafka.deps.clock.now(), ...assessment })
  })
  routes.get('/groups/:group', async (context) =>
    context.json(await new GroupProgress(kafka, context.req.param('group')).read()),
  )
  routes.delete('/groups/:group', async (context) => {
    throwError(await deleteGroups(kafka.cluster, [context.req.param('group')], timeoutMs))
    lags.diagnoses.forget(context.req.param('group'))
    lags.invalidate()
    return context.body(null, 204)
  })
  routes.post('/groups/:group/reset', async (context) => {
    const groupId = context.req.param('group')
    const request = await body(context, reset)
    const { members, ...group } = await findGroup(kafka, groupId)
    const offsets = await planReset(kafka, group, request.to, request)
    if (request.execute) {
      if (members > 0)
        throw new HttpFailure(
          409,
          'NON_EMPTY_GROUP',
          `Group "${groupId}" has ${members} active members: stop them first.`,
        )
      const changed = offsets.map(({ topic, partition, after }) => ({ topic, partition, offset: after }))
      await setGroupPositions(kafka.cluster, group, changed, timeoutMs)
      lags.diagnoses.forget(groupId)
      lags.invalidate()
    }
    return context.json({ group: groupId, executed: request.execute, members, offsets })
  })
  return routes
}

async function findGroup({ cluster }: Kafka, groupId: string): Promise<GroupOfKind & { readonly members: number }> {
  try {
    const { type, members } = await describeGroup(cluster, groupId, timeoutMs)
    return { groupId, isShare: type === 'share', members: members.length }
  } catch (error) {
    if (error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND')
      return { groupId, isShare: false, members: 0 }
    throw error
  }
}

async function planReset(
  { cluster }: Kafka,
  group: GroupOfKind,
  to: UniformTarget,
  { topic, partitions }: { readonly topic?: string | undefined; readonly partitions?: readonly number[] | undefined },
): Promise<readonly PlannedOffset[]> {
  const committed = await groupPositions(cluster, group, timeoutMs)
  let named: readonly NamedPartition[] = committed.filter(({ partition }) => partitions?.includes(partition) ?? true)
  if (topic !== undefined) {
    const all = partitions ?? (await cluster.topic(topic)).partitions.map(({ partition }) => partition)
    named = all.map((partition) => ({ topic, partition }))
  }
  const scope = partitions === undefined ? '' : ' in these partitions'
  if (named.length === 0)
    throw new HttpFailure(404, 'GROUP_ID_NOT_FOUND', `Group "${group.groupId}" has no offsets${scope}.`)
  const plan = (await currentOffsets(cluster, named, committed, to, timeoutMs)).map((current) =>
    planOffset(to, current),
  )
  const problem = plan.find((entry) => typeof entry === 'string')
  if (problem !== undefined) throw new HttpFailure(409, 'INVALID_REQUEST', problem)
  return plan.filter((entry) => typeof entry !== 'string')
}
