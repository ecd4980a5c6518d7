/** Formats groups as text and JSON. */
import type { GroupDescription, GroupMember } from '../../../client/admin/groups.ts'
import { type GroupLag, type PartitionLag, lagOfGroup } from '../../../client/admin/lag.ts'
import { type LagReason, reasonOf } from '../../../client/admin/lag-reasons.ts'
import { totalInFlight, totalUnaccepted } from '../../../client/admin/share-groups.ts'
import { groupByTopic } from '../../../client/topic-partition.ts'
import { count, plural, ranges } from '../../../common/quantities.ts'
import { styled } from '../shared/output.ts'

const maxReasons = 10

/** A group without its members, as `--json` prints it. */
export function groupJson({ groupId, members, ...others }: GroupDescription) {
  return { group: groupId, ...others, members: members.length }
}

/** A member, as `--json` prints it. */
export function memberJson({ clientHost, ...others }: GroupMember) {
  return { ...others, host: clientHost }
}

/** A partition of a group, as `--json` prints it. */
export function lagJson(partitionLag: PartitionLag, reasons: readonly LagReason[] | undefined) {
  const { topic, partition, committed, start, end, lag, member, unaccepted } = partitionLag
  const reader = {
    memberId: member?.memberId ?? null,
    clientId: member?.clientId ?? null,
    host: member?.clientHost ?? null,
  }
  return {
    topic,
    partition,
    committed,
    start,
    end,
    lag,
    reason: reasonOf(reasons, partitionLag),
    ...reader,
    ...unaccepted,
    ...totalInFlight([partitionLag]),
  }
}

/** Formats a one-line summary of a group. */
export function groupLine({ group, partitions, hiddenTopics }: GroupLag): string {
  const { groupId, type, state, members, groupEpoch, assignor, coordinator } = group
  const lag = lagOfGroup({ partitions, hiddenTopics })
  const parts = [
    `${type} group`,
    stateText(state),
    plural(members.length, 'member'),
    ...(assignor === '' ? [] : [`assignor ${assignor}`]),
    ...(groupEpoch === null ? [] : [`epoch ${groupEpoch}`]),
    `coordinator ${coordinator}`,
    ...(partitions.length === 0 ? [] : [`lag ${lag === null ? 'unknown' : count(lag)}`]),
  ]
  return `${styled(groupId, 'bold')}  ${parts.join(', ')}`
}

/** The headings of `shareCells`. */
export const shareHeadings = ['IN PROGRESS', 'DEAD LETTERS', 'DISCARDED', 'EXPIRED']

/** Formats the numbers of records that a share group is processing or has not accepted. */
export function shareCells(partitions: readonly PartitionLag[]): readonly (string | number)[] {
  const { deadLettered = '?', discarded = '?', expired = '?' } = totalUnaccepted(partitions) ?? {}
  return [totalInFlight(partitions)?.inProgress ?? '?', deadLettered, discarded, expired]
}

/** Formats the notes below a lag table, which explain why a lag is unknown or why members are blocked. */
export function reasonLines(reasons: ReadonlyMap<string, readonly LagReason[]>): readonly string[] {
  const lines = [...reasons].flatMap(([group, groupReasons]) =>
    groupReasons.map(({ partitions, text, advice }) => {
      const places = Array.from(
        groupByTopic(partitions),
        ([topic, own]) => `${topic}/${ranges(own.map(({ partition }) => partition))}`,
      )
      const place = places.length === 0 ? '' : ` in ${places.join(', ')}`
      return `Group "${group}"${place}: ${text}.${advice === undefined ? '' : `\n  ${advice}.`}`
    }),
  )
  const more = lines.length - maxReasons
  return more <= 1 ? lines : [...lines.slice(0, maxReasons), `… and ${more} more. "samsa group lag GROUP" shows them.`]
}

/** Colors a group state for the terminal. */
export function stateText(state: string): string {
  if (state === 'Stable') return styled(state, 'green')
  return state === 'Dead' || state === 'Empty' ? styled(state, 'dim') : styled(state, 'yellow')
}

/** Formats an assignment, such as `orders 0-3,5; payments 1`. */
export function partitionsText(assignment: GroupMember['assignment']): string {
  return assignment.map(({ topic, partitions }) => `${topic} ${ranges(partitions)}`).join('; ')
}
