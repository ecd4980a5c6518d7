/** The clients of a run. Their timeouts are short, so that they do not inflate the measured downtime. */
import { Cluster } from '../../client/cluster.ts'
import type { Address } from '../../common/address.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { toolClientIds } from '../../common/client-faults.ts'
import type { Millis } from '../../common/ids.ts'
import { defaultPace } from './pace.ts'

/** The timeout of every request. */
export const answerTimeoutMs: Millis = 2000

/** Creates a client with its own connections. */
export function chaosClient(bootstrap: readonly Address[], deps: ClientDeps, pace = defaultPace.client): Cluster {
  const options = {
    bootstrap,
    clientId: toolClientIds.chaos,
    connectTimeoutMs: 1000,
    requestTimeoutMs: answerTimeoutMs,
    ...pace,
  }
  return new Cluster(options, deps)
}
