/** `samsa group list|describe|members|lag` */
import type { GroupListFlags } from './flags.ts'
import { describeGroups, type GroupMember } from '../../../client/admin/groups.ts'
import { type GroupLag, groupLags, lagOfGroup } from '../../../client/admin/lag.ts'
import { type LagReason, lagReasons } from '../../../client/admin/lag-reasons.ts'
import { totalInFlight, totalUnaccepted } from '../../../client/admin/share-groups.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { groupFailure } from '../shared/group-failure.ts'
import {
  groupJson,
  groupLine,
  lagJson,
  memberJson,
  partitionsText,
  reasonLines,
  shareCells,
  shareHeadings,
  stateText,
} from './format.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { lagRows } from './lag-table.ts'
import { viewGroups } from '../../../client/admin/views.ts'
import { finishList } from '../shared/incomplete.ts'

function isSelected(selected: readonly string[] | undefined, value: string): boolean {
  return selected?.some((name) => name.toLowerCase() === value.toLowerCase()) ?? true
}

/** Lists groups. */
export async function groupList(flags: GroupListFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { visible, gap } = await viewGroups(cluster, timeoutMs)
    const groups = visible.filter(({ state, type }) => isSelected(flags.state, state) && isSelected(flags.type, type))
    if (flags.json === true)
      printJson({
        groups: groups.map(({ groupId, ...others }) => ({ group: groupId, ...others })),
        incomplete: gap?.message,
      })
    else if (flags.quiet === true) for (const { groupId } of groups) print(groupId)
    else if (groups.length === 0) {
      const isFiltered = flags.state !== undefined || flags.type !== undefined
      if (gap === undefined)
        say(
          isFiltered ? 'No group matches.' : 'There are no groups yet. "samsa consume TOPIC --group NAME" creates one.',
        )
    } else {
      print(
        table(
          ['GROUP', 'TYPE', 'STATE', 'PROTOCOL', 'COORDINATOR'],
          groups.map(({ groupId, type, state, protocolType, coordinator }) => [
            groupId,
            type,
            stateText(state),
            protocolType === '' ? '-' : protocolType,
            coordinator,
          ]),
        ),
      )
    }
    finishList(gap)
  })
}

/** Shows the lag of the groups that exist, and reports an error for the others. */
async function showLags(
  groupIds: readonly string[],
  flags: ClientFlags,
  show: (results: readonly GroupLag[], reasons: ReadonlyMap<string, readonly LagReason[]>) => void,
): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const outcomes = await groupLags(cluster, groupIds, timeoutMs)
    const results = outcomes.flatMap(({ result }) => result ?? [])
    const reasons = await lagReasons(cluster, results)
    show(results, reasons)
    if (flags.json !== true) for (const line of reasonLines(reasons)) say(line)
    return reportFailures(
      outcomes.flatMap(({ name, error }) => (error === undefined ? [] : [groupFailure(error, name)])),
      flags,
    )
  })
}

/** Shows groups, and their lag by topic. */
export async function groupDescribe(groupIds: readonly string[], flags: ClientFlags): Promise<number> {
  return showLags(groupIds, flags, (results) => {
    if (flags.json === true) {
      printJson({
        groups: results.map((entry) => ({
          ...groupJson(entry.group),
          lag: lagOfGroup(entry),
          topics: byTopic(entry),
        })),
      })
      return
    }
    if (results.length > 0) print(results.map((entry) => describedText(entry)).join('\n\n'))
  })
}

function describedText(entry: GroupLag): string {
  const topics = byTopic(entry)
  if (topics.length === 0) return groupLine(entry)
  const isShare = entry.group.type === 'share'
  return [
    groupLine(entry),
    table(
      ['TOPIC', 'PARTITIONS', 'ASSIGNED', 'LAG', ...(isShare ? shareHeadings : [])],
      topics.map(({ topic, partitions, assigned, lag }) => [
        topic,
        partitions,
        assigned,
        lag ?? '?',
        ...(isShare ? shareCells(inTopic(entry, topic)) : []),
      ]),
    ),
  ].join('\n')
}

function byTopic(group: GroupLag) {
  return lagRows(group).flatMap(({ topic, partitions, read, lag }) =>
    topic === null ? [] : [{ topic, partitions, assigned: read, lag, ...shareJson(inTopic(group, topic)) }],
  )
}

function shareJson(partitions: GroupLag['partitions']) {
  const inFlight = totalInFlight(partitions)
  const [problem] = partitions.flatMap(({ activity }) => activity?.deadLetterProblem ?? [])
  return {
    ...totalUnaccepted(partitions),
    ...(inFlight && { ...inFlight, deadLetterProblem: problem?.message ?? null }),
  }
}

function inTopic({ partitions }: GroupLag, topic: string): GroupLag['partitions'] {
  return partitions.filter((partitionLag) => partitionLag.topic === topic)
}

/** Lists the partitions of a share group. They have no single owner. */
function shareLagTable({ partitions }: GroupLag): string {
  const rows = partitions.map((entry) => {
    const { topic, partition, committed, end, lag } = entry
    return [topic, partition, committed ?? '-', end ?? '?', lag ?? '-', ...shareCells([entry])]
  })
  return table(['TOPIC', 'PARTITION', 'START', 'END', 'LAG', ...shareHeadings], rows)
}

/** Shows every partition of groups, with its offsets and member. */
export async function groupLag(groupIds: readonly string[], flags: ClientFlags): Promise<number> {
  return showLags(groupIds, flags, (results, reasons) => {
    if (flags.json === true) {
      const groups = results.map((entry) => {
        const {
          group: { groupId, state },
          partitions,
        } = entry
        return {
          group: groupId,
          state,
          lag: lagOfGroup(entry),
          partitions: partitions.map((partitionLag) => lagJson(partitionLag, reasons.get(groupId))),
        }
      })
      printJson({ groups })
      return
    }
    const text = results.map((entry) => {
      if (entry.partitions.length === 0) return groupLine(entry)
      if (entry.group.type === 'share') return `${groupLine(entry)}\n${shareLagTable(entry)}`
      const rows = entry.partitions.map(({ topic, partition, committed, end, lag, member }) => [
        topic,
        partition,
        committed ?? '-',
        end ?? '?',
        lag ?? '-',
        member?.memberId ?? '-',
        member === undefined ? '-' : `${member.clientId} ${member.clientHost}`,
      ])
      return [
        groupLine(entry),
        table(['TOPIC', 'PARTITION', 'COMMITTED', 'END', 'LAG', 'MEMBER', 'CLIENT'], rows),
      ].join('\n')
    })
    if (text.length > 0) print(text.join('\n\n'))
  })
}

/** Shows the members of groups and their partitions. */
export async function groupMembers(groupIds: readonly string[], flags: ClientFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const outcomes = await describeGroups(cluster, groupIds, timeoutMs)
    const results = outcomes.flatMap(({ result }) => (result === undefined ? [] : [result]))
    if (flags.json === true)
      printJson({ groups: results.map((group) => ({ ...groupJson(group), members: group.members.map(memberJson) })) })
    else {
      const text = results.map((group) => {
        if (group.members.length === 0)
          return `${groupLine({ group, partitions: [], hiddenTopics: 0 })}\nIt has no members.`
        const hasTasks = group.type === 'streams'
        const rows = group.members.map((member) => [
          member.memberId,
          member.instanceId ?? '-',
          member.clientId,
          member.clientHost,
          member.memberEpoch ?? '-',
          partitionsText(member.assignment) || 'none',
          isMoving(member) ? partitionsText(member.target ?? []) || 'none' : '-',
          ...(hasTasks ? [member.activeTasks, member.standbyTasks].map((tasks) => tasks?.join() || 'none') : []),
        ])
        return [
          groupLine({ group, partitions: [], hiddenTopics: 0 }),
          table(
            [
              'MEMBER',
              'INSTANCE',
              'CLIENT',
              'HOST',
              'EPOCH',
              'PARTITIONS',
              'TARGET',
              ...(hasTasks ? ['TASKS', 'STANDBYS'] : []),
            ],
            rows,
          ),
        ].join('\n')
      })
      if (text.length > 0) print(text.join('\n\n'))
    }
    return reportFailures(
      outcomes.flatMap(({ name, error }) => (error === undefined ? [] : [groupFailure(error, name)])),
      flags,
    )
  })
}

function isMoving({ assignment, target }: GroupMember): boolean {
  const text = (topics: GroupMember['assignment']): string =>
    partitionsText([...topics].sort((a, b) => (a.topic < b.topic ? -1 : 1)))
  return target !== null && text(assignment) !== text(target)
}
