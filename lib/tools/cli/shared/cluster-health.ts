/** Reads the health of any cluster through the Kafka protocol. */
import { describeQuorum, type QuorumDescription } from '../../../client/admin/quorum.ts'
import { type QuorumLiveness, quorumLiveness, type RequiredFetch } from '../../../client/admin/quorum-liveness.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { failureOf, exit, Failure } from '../../common/failure.ts'
import { noControllerText } from '../../../common/health/problems.ts'

/**
 * The state of the metadata quorum. `noLeader` means that the responding broker cannot reach an active controller, so
 * its metadata may be stale. `unknown` means that the cluster predates Kafka 3.3, or that the user lacks permission.
 */
export type QuorumHealth =
  | ({ readonly kind: 'active' } & QuorumLiveness<QuorumDescription>)
  | { readonly kind: 'noLeader'; readonly reason: string }
  | { readonly kind: 'unknown'; readonly error: ClientError | ResponseError }

/** The time allowed for an election that is in progress. */
export const electionMs = 3000

/** Describes the quorum and finds its live nodes. Throws ResponseError and ClientError. */
export function describeLiveQuorum(
  cluster: Cluster,
  required: RequiredFetch,
  timeoutMs: number,
): Promise<QuorumLiveness<QuorumDescription>> {
  return quorumLiveness(() => describeQuorum(cluster, timeoutMs), required, cluster.deps.clock)
}

/** Like `describeLiveQuorum`, but returns the reason if the quorum cannot be described. */
export async function quorumHealth(
  cluster: Cluster,
  required: RequiredFetch,
  timeoutMs: number,
): Promise<QuorumHealth> {
  try {
    return { kind: 'active', ...(await describeLiveQuorum(cluster, required, Math.min(timeoutMs, electionMs))) }
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof ResponseError)) throw error
    const isUnknown =
      error instanceof ClientError ? error.kind === 'unsupported' : error.error === 'CLUSTER_AUTHORIZATION_FAILED'
    return isUnknown
      ? { kind: 'unknown', error }
      : { kind: 'noLeader', reason: failureOf(error).message.replace(/\.$/, '') }
  }
}

/** Throws Failure if there is no active controller, without which the metadata does not follow failures. */
export async function requireController(
  cluster: Cluster,
  timeoutMs: number,
): Promise<Exclude<QuorumHealth, { kind: 'noLeader' }>> {
  const health = await quorumHealth(cluster, 'recent', timeoutMs)
  if (health.kind !== 'noLeader') return health
  throw noControllerFailure(health.reason)
}

/** Returns the failure of a command whose result would be stale without an active controller. */
export function noControllerFailure(reason: string): Failure {
  return new Failure(exit.unreachable, noControllerText(reason), {
    advice: 'The state of brokers and partitions is unknown until a majority of the voters is running.',
  })
}
