/**
 * Serves consumer fetches with long polling and the limits of KIP-74. It reads the partitions, and if there is too
 * little data, it waits and then reads them again.
 */
import type { Clock } from '../../../common/deps.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { FetchRequest, FetchResult } from '../types.ts'
import { FetchPass } from './fetch-pass.ts'
import { waitForBytes } from './fetch-wait.ts'

/** Dependencies of Fetch. */
export interface FetchDeps {
  readonly replicas: LocalReplicas
  readonly clock: Clock
  /** The maximum size of a response from this broker, unless a single batch is larger. */
  readonly maxBytes: number
}

/**
 * Returns results in the order of the request's partitions. After `abandoned` fires, the result does not matter.
 * Rejects only on an internal bug.
 */
export async function fetch(
  deps: FetchDeps,
  request: FetchRequest,
  abandoned: AbortSignal,
): Promise<readonly FetchResult[]> {
  const { clock } = deps
  const maxBytes = Math.min(request.maxBytes, deps.maxBytes)
  const minBytes = Math.min(request.minBytes, maxBytes)
  const committedOnly = request.isolation === 'readCommitted'
  let deadline: number | undefined
  for (;;) {
    const pass = await readAll(deps, request, maxBytes)
    if (request.maxWaitMs <= 0 || request.partitions.length === 0) return pass.results
    if (pass.isUrgent || pass.countedBytes >= minBytes) return pass.results
    deadline ??= clock.monotonic() + request.maxWaitMs
    const waitMs = deadline - clock.monotonic()
    if (waitMs <= 0) return pass.results
    const missingBytes = minBytes - pass.countedBytes
    const end = await waitForBytes(clock, pass.waitable, committedOnly, missingBytes, waitMs, abandoned)
    if (end === 'expiredUnchanged' || end === 'abandoned') return pass.results
    if (end !== 'changed') return (await readAll(deps, request, maxBytes)).results
  }
}

async function readAll(deps: FetchDeps, request: FetchRequest, maxBytes: number): Promise<FetchPass> {
  const { replicas } = deps
  const pass = new FetchPass(replicas, request, maxBytes)
  for (const part of request.partitions) {
    if (replicas.get(part.topicPartition)?.isOpening === true) await replicas.opened(part.topicPartition)
    if (pass.mustFinishReadsBefore(part)) await pass.finishReads()
    pass.read(part)
  }
  await pass.finishReads()
  return pass
}
