/** `samsa group delete|delete-offsets` */
import type { GroupDeleteFlags } from './flags.ts'
import type { GroupDeleteOffsetsFlags } from './flags.ts'
import type { Outcome } from '../../../client/admin/changes.ts'
import { deleteOffsets } from '../../../client/admin/group-offsets.ts'
import { groupPositions } from '../../../client/admin/group-positions.ts'
import { deleteGroups, describeGroups } from '../../../client/admin/groups.ts'
import { deleteShareOffsets } from '../../../client/admin/share-groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { groupByTopic } from '../../../client/topic-partition.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { print, printJson } from '../shared/output.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { groupFailure } from '../shared/group-failure.ts'

/** Deletes groups and their offsets. */
export async function groupDelete(groupIds: readonly string[], flags: GroupDeleteFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const isDryRun = flags.dryRun === true
    const outcomes = isDryRun
      ? await expectedDeletions(cluster, groupIds, timeoutMs)
      : await deleteGroups(cluster, groupIds, timeoutMs)
    const deleted = outcomes.filter(({ error }) => error === undefined)
    const failed = outcomes.flatMap((outcome) =>
      outcome.error === undefined || (flags.ifExists === true && outcome.error.error === 'GROUP_ID_NOT_FOUND')
        ? []
        : [outcome],
    )
    const errors = failed.map(({ name, error }) => ({
      group: name,
      error: error.error,
      message: groupFailure(error, name).message,
    }))
    const json = { deleted: deleted.map(({ name }) => name), errors }
    if (isDryRun) {
      const would = deleted.map(({ name }) => `delete group "${name}" and its offsets.`)
      showPreview({ json, would, notChecked: [permission] }, flags)
    } else if (flags.json === true) printJson(json)
    else for (const { name } of deleted) print(`Deleted group "${name}" and its offsets.`)
    return reportFailures(
      failed.map(({ name, error }) => groupFailure(error, name)),
      flags,
    )
  })
}

/** Predicts the outcome of deleting each group, for `--dry-run`. A group with members cannot be deleted. */
async function expectedDeletions(
  cluster: Cluster,
  groupIds: readonly string[],
  timeoutMs: number,
): Promise<readonly Outcome<null>[]> {
  const described = await describeGroups(cluster, groupIds, timeoutMs)
  return Promise.all(
    described.map(async ({ name, result, error }): Promise<Outcome<null>> => {
      if (error !== undefined) return { name, error }
      if (result.members.length === 0) return { name, result: null }
      const { address } = await cluster.broker(result.coordinator)
      return { name, error: new ResponseError('NON_EMPTY_GROUP', address) }
    }),
  )
}

/** Deletes committed offsets of topics or partitions. */
export async function groupDeleteOffsets(groupId: string, flags: GroupDeleteOffsetsFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const coordinator = new GroupCoordinator(cluster, groupId)
    try {
      const [group] = await describeGroups(cluster, [groupId], timeoutMs)
      const isShare = group?.result?.type === 'share'
      if (isShare && flags.topic.some(({ partitions }) => partitions !== undefined))
        throw usageFailure('the offsets of a share group can be deleted only for whole topics.')
      const committed = await groupPositions(cluster, { groupId, isShare }, timeoutMs)
      const partitions = flags.topic.flatMap(({ topic, partitions: named }) => {
        const own = committed.filter((offset) => offset.topic === topic && (named?.includes(offset.partition) ?? true))
        const what = named === undefined ? `topic "${topic}"` : `these partitions of topic "${topic}"`
        const advice = `"samsa group lag ${groupId}" shows its offsets.`
        if (own.length === 0)
          throw new Failure(exit.notFound, `group "${groupId}" has no committed offsets for ${what}.`, { advice })
        return own.map(({ partition }) => ({ topic, partition }))
      })
      if (flags.dryRun === true) {
        if (group?.error !== undefined) throw group.error
        const read = new Set(group?.result.members.flatMap(({ subscribedTopics }) => subscribedTopics))
        if (isShare && read.size > 0)
          throw new ResponseError('NON_EMPTY_GROUP', (await coordinator.connection()).address)
        if (partitions.some(({ topic }) => read.has(topic)))
          throw new ResponseError('GROUP_SUBSCRIBED_TO_TOPIC', (await coordinator.connection()).address)
        const would = partitions.map(
          ({ topic, partition }) => `delete the offset of group "${groupId}" for ${topic}/${partition}.`,
        )
        showPreview({ json: { group: groupId, deleted: partitions }, would, notChecked: [permission] }, flags)
        return exit.ok
      }
      if (isShare) await deleteShareOffsets(cluster, groupId, [...groupByTopic(partitions).keys()], timeoutMs)
      const outcomes = isShare
        ? partitions.map((partition) => ({ ...partition, error: undefined }))
        : await deleteOffsets(coordinator, partitions, timeoutMs)
      const deleted = outcomes
        .filter(({ error }) => error === undefined)
        .map(({ topic, partition }) => ({ topic, partition }))
      const failed = outcomes.find(({ error }) => error !== undefined)
      if (flags.json === true) printJson({ group: groupId, deleted })
      else
        for (const { topic, partition } of deleted)
          print(`Deleted the offset of group "${groupId}" for ${topic}/${partition}.`)
      return await reportFailures(failed === undefined ? [] : [groupFailure(failed.error, groupId)], flags)
    } catch (error) {
      throw groupFailure(error, groupId)
    }
  })
}
