/** `samsa group reset`: shows new offsets for a group, and commits them with `--execute`. */
import type { GroupResetFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { type GroupOfKind, groupPositions, setGroupPositions } from '../../../client/admin/group-positions.ts'
import {
  currentOffsets,
  type PlannedOffset,
  planOffset,
  type UniformTarget,
} from '../../../client/admin/offset-reset.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import { describeGroup } from '../../../client/admin/groups.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { rejectDryRunWithExecute } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, noSuchPartition, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { plural } from '../../../common/quantities.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import type { TopicPartitions } from '../shared/parsers.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { parseOffsets, type ResetTarget, resetTarget } from './reset-plan.ts'
import { requireComplete } from '../shared/incomplete.ts'
import { gapInLag, groupLag } from '../../../client/admin/lag.ts'

/** Previews the group's new offsets, and commits them if `--execute` is given. */
export async function groupReset(groupId: string, flags: GroupResetFlags): Promise<void> {
  rejectDryRunWithExecute(flags)
  const target = resetTarget(flags, Date.now())
  if (flags.topic !== undefined && flags.allTopics === true)
    throw usageFailure('--topic and --all-topics cannot be used together.', 'Use one of them.')
  if (flags.topic === undefined && flags.allTopics !== true && target.kind !== 'file')
    throw usageFailure(
      'no topics were specified.',
      'Use --topic TOPIC, --topic TOPIC:PARTITION,…, or --all-topics for all topics with committed offsets.',
    )
  return withCluster(flags, async (cluster, timeoutMs) => {
    try {
      return await reset(cluster, groupId, target, flags, timeoutMs)
    } catch (error) {
      throw groupFailure(error, groupId)
    }
  })
}

async function reset(
  cluster: Cluster,
  groupId: string,
  target: ResetTarget,
  flags: GroupResetFlags,
  timeoutMs: number,
): Promise<void> {
  const { members, ...group } = await findGroup(cluster, groupId, flags, timeoutMs)
  if (flags.allTopics === true && target.kind !== 'file')
    requireComplete(gapInLag(await groupLag(cluster, groupId, timeoutMs)), 'cannot reset all topics')
  const plan = await makePlan(cluster, group, target, flags, timeoutMs)
  const rejection = members === 0 ? undefined : activeGroupFailure(groupId, members)
  const isExecuted = flags.execute === true
  if (isExecuted) {
    if (rejection !== undefined) throw rejection
    const offsets = plan.map(({ topic, partition, after }) => ({ topic, partition, offset: after }))
    await setGroupPositions(cluster, group, offsets, timeoutMs)
  }
  if (flags.json === true) return printJson({ group: groupId, executed: isExecuted, offsets: plan })
  print(
    table(
      ['TOPIC', 'PARTITION', 'BEFORE', 'AFTER', 'CHANGE', ''],
      plan.map(({ topic, partition, before, after, note }) => [
        topic,
        partition,
        before ?? '-',
        after,
        before === null ? '-' : signed(after - before),
        note ?? '',
      ]),
    ),
  )
  if (isExecuted) say(`Set ${plural(plan.length, 'offset')} of group "${groupId}".`)
  else if (rejection === undefined) say('Nothing was changed. Add --execute to apply this.')
  else say(`Nothing was changed. The reset cannot be applied now: ${rejection.message}\n  ${rejection.advice ?? ''}`)
}

function signed(change: number): string {
  return change > 0 ? `+${change}` : String(change)
}

/** Creates the failure for a group with active members, which would overwrite the new offsets. */
function activeGroupFailure(groupId: string, members: number): Failure {
  return new Failure(exit.conflict, `group "${groupId}" has ${plural(members, 'active member')}.`, {
    advice: `Stop them first, and wait for their sessions to expire. "samsa group members ${groupId}" lists them.`,
  })
}

/** A group that does not exist has no members, and its offsets can be set for explicitly named topics. */
async function findGroup(
  cluster: Cluster,
  groupId: string,
  flags: GroupResetFlags,
  timeoutMs: number,
): Promise<GroupOfKind & { readonly members: number }> {
  try {
    const { type, members } = await describeGroup(cluster, groupId, timeoutMs)
    if (flags.share === true && type !== 'share')
      throw new Failure(exit.conflict, `group "${groupId}" is a ${type} group, not a share group.`, {
        advice: 'Choose another name, or omit --share.',
      })
    return { groupId, isShare: type === 'share', members: members.length }
  } catch (error) {
    if (error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND' && flags.allTopics !== true)
      return { groupId, isShare: flags.share === true, members: 0 }
    throw error
  }
}

async function makePlan(
  cluster: Cluster,
  group: GroupOfKind,
  target: ResetTarget,
  flags: GroupResetFlags,
  timeoutMs: number,
): Promise<readonly PlannedOffset[]> {
  const committed = await groupPositions(cluster, group, timeoutMs)
  const fromFile =
    target.kind === 'file'
      ? new Map(parseOffsets(await readText(target.path), target.path).map((entry) => [partitionKey(entry), entry]))
      : undefined
  const named = flags.topic === undefined ? undefined : await findPartitions(cluster, flags.topic, timeoutMs)
  const partitions =
    named === undefined
      ? [...(fromFile?.values() ?? committed)]
      : named.filter((entry) => fromFile?.has(partitionKey(entry)) ?? true)
  if (partitions.length === 0)
    throw new Failure(exit.notFound, `group "${group.groupId}" has no offsets to reset.`, {
      advice: 'Specify topics with --topic.',
    })
  await checkPartitions(cluster, partitions, timeoutMs)
  const current = await currentOffsets(cluster, partitions, committed, target, timeoutMs)
  const planned = current.map((entry) => {
    const offset = fromFile?.get(partitionKey(entry))?.offset
    return planOffset(offset === undefined ? (target as UniformTarget) : { kind: 'offset', value: offset }, entry)
  })
  const rejections = planned.filter((entry) => typeof entry === 'string')
  const [rejection] = rejections
  if (rejection !== undefined) {
    const others =
      rejections.length === 1 ? '' : ` The same applies to ${plural(rejections.length - 1, 'other partition')}.`
    throw new Failure(exit.failed, rejection, { advice: `Nothing was changed.${others}` })
  }
  return planned
    .filter((entry) => typeof entry !== 'string')
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
}

/** Throws Failure unless all partitions exist. */
async function checkPartitions(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  timeoutMs: number,
): Promise<void> {
  const names = [...new Set(partitions.map(({ topic }) => topic))]
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  for (const { topic, partition } of partitions) {
    const info = topics.find(({ name }) => name === topic)
    if (info === undefined || info.error !== 'NONE') {
      throw new Failure(exit.notFound, `topic "${topic}" does not exist.`, {
        detail: answeredBy,
        advice: 'Its offsets can only be deleted, with "samsa group delete-offsets".',
      })
    }
    if (partition >= info.partitions.length) throw noSuchPartition(topic, partition, info.partitions.length)
  }
}

async function findPartitions(
  cluster: Cluster,
  named: readonly TopicPartitions[],
  timeoutMs: number,
): Promise<readonly NamedPartition[]> {
  const names = named.map(({ topic }) => topic)
  const partitionsByTopic = new Map(
    (await existingTopics(cluster, names, timeoutMs)).map(({ name, partitions }) => [name, partitions]),
  )
  const all = named.flatMap(({ topic, partitions }) =>
    (partitions ?? partitionsByTopic.get(topic)?.map(({ partition }) => partition) ?? []).map((partition) => ({
      topic,
      partition,
    })),
  )
  return [...new Map(all.map((entry) => [partitionKey(entry), entry])).values()]
}
