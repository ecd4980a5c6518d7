/** Repeats a check until its condition holds. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '../../../client/cluster.ts'
import { isTransient } from '../../../client/errors.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { print, printJson, say } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'

/** The result of one check. The condition holds if there are no reasons to wait. */
export interface Check {
  readonly reasons: readonly string[]
  /** The reason why the check may not have covered everything. */
  readonly incomplete?: string | undefined
}

const pollMs = 250
const progressMs = 5000
/** The timeout of each request. Every check connects again, so that a node that hangs cannot use up the wait. */
const requestSeconds = 4

/** Prints `goal` once the condition holds. Throws Failure after `--timeout`, or if waiting cannot help. */
export async function waitUntil(
  goal: string,
  flags: ClientFlags,
  check: (cluster: Cluster, timeoutMs: number) => Promise<Check>,
): Promise<void> {
  const startedAt = performance.now()
  const elapsedMs = (): number => Math.round(performance.now() - startedAt)
  const checkFlags = { ...flags, timeout: Math.min(flags.timeout, requestSeconds), isPolling: true }
  for (let shownAt = 0; ; await delay(pollMs)) {
    const { reasons, incomplete } = await withDiagnosedCluster(checkFlags, check).catch(reasonToWait)
    if (reasons.length === 0) {
      if (incomplete !== undefined) say(`samsa: warning: ${incomplete}`)
      return flags.json === true ? printJson({ waitedMs: elapsedMs(), incomplete }) : print(goal)
    }
    if (elapsedMs() >= flags.timeout * 1000)
      throw new Failure(exit.unreachable, `timed out after ${flags.timeout} s: ${reasons.join(' ')}`)
    if (elapsedMs() - shownAt < progressMs) continue
    say(`Waiting: ${reasons.join(' ')}`)
    shownAt = elapsedMs()
  }
}

function reasonToWait(error: unknown): Check {
  const failure = failureOf(error)
  if (failure.exitCode !== exit.unreachable && (failure.exitCode === exit.notFound || !isTransient(failure.cause)))
    throw failure
  return { reasons: [failure.message] }
}
