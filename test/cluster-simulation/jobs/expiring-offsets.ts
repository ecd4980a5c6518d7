/**
 * Groups with a short offset retention (KIP-211), which alternate between activity and silence. An offset must be kept
 * for the retention time after its last commit, and after its group last had a member. Then it must expire permanently.
 */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { commitOffsets, fetchOffsets } from '../../../lib/client/admin/group-offsets.ts'
import { describeGroup } from '../../../lib/client/admin/groups.ts'
import { GroupConsumer } from '../../../lib/client/consumer/group-consumer.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { clientPort } from '../cluster.ts'
import { expiringGroups } from '../plan.ts'
import { eventually, type Finish, type Job, type JobDeps, repeat } from './job.ts'
import { SentRequests } from './sent-requests.ts'

const { prefix, retentionMs } = expiringGroups

export const expiringOffsets: Job = async (deps) => {
  const finishes = [watchOffset(deps, 'commits'), watchOffset(deps, 'member')]
  return async (limitMs) => void (await Promise.all(finishes.map((finish) => finish(limitMs))))
}

/** While the group is active, it either repeats the same commit, or has a member that commits nothing. */
function watchOffset(deps: JobDeps, activity: 'commits' | 'member'): Finish {
  const { clock, choice, fail, topic, brokerIds, wasAlone } = deps
  const groupId = `${prefix}${activity}`
  const sent = new SentRequests()
  const cluster = deps.newClient(sent.connect)
  const coordinator = new GroupCoordinator(cluster, groupId)
  const place = { topic, partition: 0 }
  let keptUntil = -Infinity
  let isStored = false
  /** The number of commits that may take effect at any time, because they had no response or were sent twice. */
  let lateCommits = 0
  let isActive = true
  let member: GroupConsumer | undefined

  const check = async (): Promise<void> => {
    const wasStored = isStored
    isStored = (await fetchOffsets(coordinator, [place], 5000)).length > 0
    const earlyMs = Math.floor(keptUntil - clock.monotonic())
    if (!isStored && earlyMs > 0) fail(`the offset of ${groupId} has expired at least ${earlyMs} ms too early`)
    if (isStored && !wasStored && lateCommits === 0) fail(`the expired offset of ${groupId} is back`)
  }
  const commit = async (): Promise<void> => {
    const begunAt = clock.monotonic()
    lateCommits++
    const send = async () => throwError(await commitOffsets(coordinator, [{ ...place, offset: 0 }], 5000))
    if ((await sent.count(offsetCommit, send)) === 1) lateCommits--
    isStored = true
    keptUntil = begunAt + retentionMs
  }
  const stayMember = async (): Promise<void> => {
    const options = { protocol: 'classic', commits: 'manual', sessionTimeoutMs: 6000 } as const
    member ??= new GroupConsumer(deps.newClient(), { groupId, topics: [topic], ...options })
    const begunAt = clock.monotonic()
    const { state } = await describeGroup(cluster, groupId, 5000)
    await check()
    if (isStored && state === 'Stable' && !brokerIds.some((id) => wasAlone(clientPort(id), begunAt)))
      keptUntil = begunAt + retentionMs
  }
  const leave = async (): Promise<void> => {
    const leaving = member
    member = undefined
    await leaving?.close().catch(() => undefined)
  }
  const stop = repeat({ ...deps, untilNextMoment: () => choice.below(4000) }, groupId, 1, async () => {
    if (choice.below(8) === 0) isActive = !isActive
    await check()
    if (isActive && activity === 'member' && isStored) return stayMember()
    await leave()
    if (isActive) await commit()
  })
  return async (limitMs) => {
    await stop()
    await leave()
    await eventually(deps, limitMs, async () => {
      await check()
      return isStored ? `the offset of ${groupId} does not expire` : undefined
    })
  }
}
