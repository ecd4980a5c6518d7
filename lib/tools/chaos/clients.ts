/** The clients of a run. Their timeouts are short, so that they do not inflate the measured downtime. */
import { Cluster } from '../../client/cluster.ts'
import type { Address } from '../../common/address.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { toolClientIds } from '../../common/client-faults.ts'
import type { Millis } from '../../common/ids.ts'

/** The timeout of every request. */
export const answerTimeoutMs: Millis = 2000

/** Creates a client with its own connections. */
export function chaosClient(bootstrap: readonly Address[], deps: ClientDeps): Cluster {
  const options = {
    bootstrap,
    clientId: toolClientIds.chaos,
    connectTimeoutMs: 1000,
    requestTimeoutMs: answerTimeoutMs,
    retryBackoffMs: 20,
    retryBackoffMaxMs: 250,
    metadataMaxAgeMs: 5000,
  }
  return new Cluster(options, deps)
}
