/** Waits for a stream application to stop, before a command changes its group. */
import { describeGroup } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { exit, Failure } from '../../common/failure.ts'
import { say } from '../shared/output.ts'

/** Waits until the group is empty. A process that has exited remains a member for another 10 s. */
export async function untilStopped(cluster: Cluster, group: string, timeoutMs: number): Promise<void> {
  const giveUpAt = performance.now() + timeoutMs
  for (let isFirst = true; ; isFirst = false) {
    const members = await describeGroup(cluster, group, timeoutMs).then(
      (description) => description.members.length,
      (error: unknown) => {
        if (error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND') return 0
        throw error
      },
    )
    if (members === 0) return
    if (performance.now() > giveUpAt)
      throw new Failure(exit.conflict, `"${group}" is running.`, { advice: 'Stop it first.' })
    if (isFirst) say(`Waiting until "${group}" has stopped.`)
    await cluster.delay(500)
  }
}
