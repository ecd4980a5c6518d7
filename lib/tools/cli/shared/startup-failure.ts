/** Reports why a stream application, connector or mirror cannot start. */
import { allowedClusterOperations } from '../../../client/admin/acls.ts'
import { operationCodes } from '../../../common/acls.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis } from '../../../common/ids.ts'
import { exit, type Failure, failureOf } from '../../common/failure.ts'
import { missingTransactionLog } from '../../local-cluster/internal-topics.ts'
import { say } from './output.ts'

/**
 * Converts a startup error to a failure. For an authorization error, it suggests the command that grants all required
 * permissions, because each attempt reveals only one. `program` is, for example, `stream fraud.js`.
 */
export function startupFailure(error: unknown, program: string): Failure {
  const failure = failureOf(error)
  return failure.exitCode === exit.denied && failure.advice?.includes('samsa acl allow USER') === true
    ? failure.with({
        advice: `${failure.advice}\nTo grant all required permissions: samsa acl allow USER to run ${program}`,
      })
    : failure
}

/** Warns if the cluster cannot run transactions yet. This is not an error, because more brokers may still join. */
export async function warnOfMissingTransactions(cluster: Cluster, timeoutMs: Millis): Promise<void> {
  // Few applications may read the configs of brokers, and the audit log would record a denial at each start.
  const allowed = await allowedClusterOperations(cluster, timeoutMs).catch(() => 0)
  if ((allowed & (1 << operationCodes.describeConfigs)) === 0) return
  const missing = await missingTransactionLog(cluster, timeoutMs).catch(() => undefined)
  if (missing !== undefined) say(`samsa: ${missing}`)
}
