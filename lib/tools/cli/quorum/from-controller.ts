/** Describes the quorum through the listener of a controller (KIP-919), which works even if no broker is running. */
import { activeControllerAddress, type QuorumDescription } from '../../../client/admin/quorum.ts'
import type { QuorumLiveness } from '../../../client/admin/quorum-liveness.ts'
import { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { exit, Failure } from '../../common/failure.ts'
import { describeLiveQuorum, electionMs } from '../shared/cluster-health.ts'

/** Describes the quorum through a controller, and follows its redirect to the leader. Throws Failure. */
export async function describeFromController(
  controllers: Cluster,
  timeoutMs: number,
): Promise<QuorumLiveness<QuorumDescription>> {
  try {
    return await controllers.retry(Math.min(timeoutMs, electionMs), () => describeAtLeader(controllers))
  } catch (error) {
    if (!isNotLeader(error)) throw error
    throw new Failure(exit.unreachable, `${error.detail ?? 'the quorum has no leader'}.`, { cause: error })
  }
}

async function describeAtLeader(controllers: Cluster): Promise<QuorumLiveness<QuorumDescription>> {
  try {
    return await describeLiveQuorum(controllers, 'recent', 0)
  } catch (error) {
    const address = isNotLeader(error) ? await activeControllerAddress(controllers) : undefined
    if (address === undefined) throw error
    const leader = new Cluster({ ...controllers.options, bootstrap: [address] }, controllers.deps)
    return await describeLiveQuorum(leader, 'recent', 0).finally(() => leader.close())
  }
}

function isNotLeader(error: unknown): error is ResponseError {
  return error instanceof ResponseError && error.error === 'NOT_LEADER_OR_FOLLOWER'
}
