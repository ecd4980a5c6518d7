/** The warnings in the output of `samsa status`. */
import { type DescribedCluster, describeWarnings } from '../../../client/admin/warnings.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import type { Warning } from '../../../common/health/warning.ts'
import { exit } from '../../common/failure.ts'
import { styled } from '../shared/output.ts'
import type { StatusFlags } from './flags.ts'

/** The warnings, or null if they could not be checked. */
export type CheckedWarnings = readonly Warning[] | null

/** Returns null instead of failing, because the rest of the status matters most when requests fail. */
export async function checkWarnings(
  cluster: Cluster,
  described: DescribedCluster,
  timeoutMs: number,
): Promise<CheckedWarnings> {
  try {
    const warnings = describeWarnings(cluster, described, timeoutMs)
    return await withTimeLimit(cluster.deps.clock, timeoutMs, 'no response', warnings)
  } catch (error) {
    if (error instanceof ClientError || error instanceof ResponseError) return null
    throw error
  }
}

/** Formats the warnings. `clusterFlags` is appended to each command. */
export function warningLines(warnings: CheckedWarnings, clusterFlags: string): readonly string[] {
  if (warnings === null) return [styled('The cluster did not respond to the check for warnings.', 'yellow')]
  return warnings.flatMap(({ message, command }) => [
    styled(`Warning: ${message}`, 'yellow'),
    `  Fix: ${command}${clusterFlags}`,
  ])
}

/** Returns the exit code for a cluster that has no problems. */
export function exitCodeOfWarnings(warnings: CheckedWarnings, { failOnWarning }: StatusFlags): number {
  return failOnWarning === true && warnings?.length !== 0 ? exit.failed : exit.ok
}
