/** Observes the `acks` with which the clients of a test suite produce. */
import type { ClientDeps } from '../../../client/deps.ts'
import { isToolClient } from '../../../common/client-faults.ts'
import { acksName, weakAcksWarning } from '../../chaos/core/durability.ts'
import { type Broker, Interception } from '../../chaos/interception.ts'

export interface ObservedAcks {
  readonly tested: string
  readonly warnings: readonly string[]
}

/** Starts to observe all brokers, and returns the function that ends the observation. */
export async function watchAcks(brokers: readonly Broker[], deps: ClientDeps): Promise<() => Promise<ObservedAcks>> {
  /** The id of the last client that has used each value. */
  const clients = new Map<string, string>()
  const interception = new Interception(brokers, deps, {
    isTracing: true,
    onRequest({ breakpoint, acks, clientId }) {
      if (breakpoint === 'before-produce' && !isToolClient(clientId)) clients.set(acksName(acks), clientId ?? '')
    },
  })
  await interception.open([])
  return async () => {
    await interception.close()
    const values = [...clients.keys()].sort()
    return {
      tested: values.map((acks) => `acks=${acks}`).join(', ') || 'no producer was observed',
      warnings: values.flatMap((acks) => weakAcksWarning(`Client ${JSON.stringify(clients.get(acks))}`, [acks]) ?? []),
    }
  }
}
