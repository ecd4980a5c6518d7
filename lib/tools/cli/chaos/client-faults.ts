/** `samsa chaos clients`: injects a fault between brokers and their clients. */
import { parseClientFault } from '../../chaos/client-fault-options.ts'
import { exit, Failure } from '../../common/failure.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { runningBrokers, targetNodes } from '../../local-cluster/node-targets.ts'
import type { ClientFaultFlags } from './client-flags.ts'
import { inject } from '../../local-chaos/fault-injection.ts'
import { printSettled } from './faults.ts'

/** Injects the fault into the named nodes, or into all running brokers if none is named. */
export async function chaosClients(effect: string, words: readonly string[], flags: ClientFaultFlags): Promise<void> {
  const startedAt = performance.now()
  const fault = parseClientFault(effect, flags)
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  const nodes = await (words.length === 0
    ? runningBrokers(state)
    : targetNodes(words, state, timeoutMs, 'runningBroker'))
  if (nodes.length === 0)
    throw new Failure(exit.conflict, 'no broker is running.', { advice: '"samsa status" shows the nodes.' })
  const outcomes = nodes.map(({ id }) => inject(state, { scope: 'node', node: id, fault }, timeoutMs))
  await printSettled('clients', outcomes, startedAt, flags)
}
