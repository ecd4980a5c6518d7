/** Explains why a group member has no partitions, or cannot fetch its committed offsets. */
import { describeConfigs } from '../../../client/admin/configs.ts'
import { describeGroup, type GroupDescription, type GroupMember } from '../../../client/admin/groups.ts'
import { heldOffsets, holdText, openOffsetTransactions } from '../../../client/admin/offset-holders.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import type { Millis } from '../../../common/ids.ts'
import { plural, ranges } from '../../../common/quantities.ts'
import { say } from '../shared/output.ts'

/** The delay before reporting. A normal rebalance completes within this time. */
const reportDelayMs: Millis = 3000

/** Reports the reason at most once. Returns a function that cancels the report. */
export function reportWaiting(cluster: Cluster, consumer: GroupConsumer, groupId: string): () => void {
  const isWaiting = (): boolean => !consumer.isClosed && consumer.assignment.length === 0
  const check = async (): Promise<void> => {
    if (!isWaiting()) return
    const group = await describeGroup(cluster, groupId, reportDelayMs)
    const members = waitingReason(group, consumer.memberId, await sessionTimeout(cluster, group))
    const reason =
      members === undefined
        ? await transactionReason(cluster, group, consumer.memberId)
        : `waiting for partitions: ${members}`
    if (!isWaiting()) return
    if (reason === undefined) scheduleCheck()
    else say(`samsa: ${reason}`)
  }
  // A failed check is retried silently, because the consumer itself reports problems with the cluster.
  const scheduleCheck = (): void => {
    if (isWaiting()) timer = setTimeout(() => void check().catch(scheduleCheck), reportDelayMs)
  }
  let timer: NodeJS.Timeout | undefined
  scheduleCheck()
  return () => clearTimeout(timer)
}

/** Returns the group's session timeout, or undefined if it is unknown or set per member, as in a classic group. */
async function sessionTimeout(cluster: Cluster, group: GroupDescription): Promise<Millis | undefined> {
  if (group.type === 'classic') return undefined
  const key = 'consumer.session.timeout.ms'
  const configs = await describeConfigs(cluster, { type: 'group', name: group.groupId }, reportDelayMs).catch(() => [])
  const value = Number(configs.find(({ name }) => name === key)?.value ?? NaN)
  return Number.isNaN(value) ? undefined : value
}

/** Describes the open transaction that has pending offsets for this member's partitions, if there is one. */
async function transactionReason(
  cluster: Cluster,
  { groupId, members }: GroupDescription,
  ownId: string,
): Promise<string | undefined> {
  const own = members.find(({ memberId }) => memberId === ownId)?.assignment ?? []
  const partitions = own.flatMap(({ topic, partitions: numbers }) => numbers.map((partition) => ({ topic, partition })))
  if (partitions.length === 0) return undefined
  const open = await openOffsetTransactions(cluster, reportDelayMs)
  const held = await heldOffsets(cluster, open, groupId, partitions, reportDelayMs)
  if (held === undefined) return undefined
  const { text, advice } = holdText(held)
  return `waiting for the offsets of ${namesOf(own)}: ${text}.\n  ${advice}.`
}

/** Returns the text to print after "waiting for partitions: ", or undefined if no other member is the cause. */
export function waitingReason(
  group: GroupDescription,
  ownId: string,
  sessionTimeoutMs: Millis | undefined,
): string | undefined {
  const others = group.members.filter(({ memberId }) => memberId !== ownId)
  if (others.length === 0) return undefined
  const own = group.members.find(({ memberId }) => memberId === ownId)
  const session =
    sessionTimeoutMs === undefined
      ? 'by default 45 s after its last heartbeat'
      : `${sessionTimeoutMs / 1000} s after its last heartbeat`
  const advice = `\n  If a member has died, the group waits until its session expires, ${session}. A change of the coordinator restarts the session. "samsa group members ${group.groupId}" lists the members.`

  const due = own?.target ?? []
  const holders = others.filter(({ assignment }) => due.some((target) => overlaps(target, assignment)))
  if (holders.length > 0)
    return `${namesOf(due)} must first be released by ${holders.map(nameOf).join(' and ')}.${advice}`
  if (/^(Preparing|Completing)Rebalance$/.test(group.state))
    return `group "${group.groupId}" is rebalancing, and is waiting for ${others.length === 1 ? nameOf(others[0] as GroupMember) : `some of ${plural(others.length, 'other member')}`}.${advice}`
  const busy = others.filter(({ assignment }) => assignment.length > 0)
  if (busy.length === 0) return undefined
  const held = busy.map((member) => `${nameOf(member)} has ${namesOf(member.assignment)}`)
  const shown =
    held.length > 3 ? [...held.slice(0, 3), `${held.length - 3} more members have the remaining partitions`] : held
  return `the group has ${plural(group.members.length, 'member')}, and all partitions are assigned to others: ${shown.join('; ')}.${advice}`
}

/** Formats an assignment, such as `orders/0-3,5, payments/1`. */
function namesOf(assignment: GroupMember['assignment']): string {
  return assignment.map(({ topic, partitions }) => `${topic}/${ranges(partitions)}`).join(', ')
}

function overlaps(
  { topic, partitions }: GroupMember['assignment'][number],
  assignment: GroupMember['assignment'],
): boolean {
  return assignment.some(
    (held) => held.topic === topic && held.partitions.some((partition) => partitions.includes(partition)),
  )
}

/** Identifies a member by its client id and host, which are more recognizable than its member id. */
function nameOf({ clientId, clientHost, memberId, instanceId }: GroupMember): string {
  return `${instanceId ?? (clientId || memberId)} at ${clientHost.replace(/^\//, '')}`
}
