/** The metrics of a node's memory and socket budgets. */
import type { MetricFamily } from '../../../common/metric-families.ts'
import type { MemoryPool } from '../../../io/memory-pool.ts'
import type { Store } from '../../../../storage/types.ts'
import type { NodeBudget } from '../budget.ts'

function family(name: string, help: string, label: string, values: Readonly<Record<string, number>>): MetricFamily {
  const samples = Object.entries(values).map(([key, value]) => ({ labels: { [label]: key }, value }))
  return { name, type: name.endsWith('_total') ? 'counter' : 'gauge', help, samples }
}

function limit(name: string, help: string, value: number): MetricFamily {
  return { name, type: 'gauge', help, samples: Number.isFinite(value) ? [{ value }] : [] }
}

/** Returns the size and the usage of each share. `store` is undefined until it is open. */
export function budgetMetrics(budget: NodeBudget, store: Store | undefined): readonly MetricFamily[] {
  const { totalBytes, shares, pools, compaction, sockets } = budget
  const byPool = (field: keyof MemoryPool & ('usedBytes' | 'waitingCount' | 'evictions')): Record<string, number> =>
    Object.fromEntries(Object.entries(pools).map(([name, pool]) => [name, pool[field]]))
  const stored = store && { tail_cache: store.memoryUse.tailCache, drain: store.memoryUse.drain }
  const used = { ...byPool('usedBytes'), ...stored, compaction: compaction.usedBytes() }
  return [
    limit('samsa_memory_budget_bytes', 'Memory that the node may use.', totalBytes),
    family('samsa_memory_limit_bytes', 'Size of a share of the memory budget.', 'share', shares),
    family('samsa_memory_used_bytes', 'Memory of a share that is reserved or in use.', 'share', used),
    family('samsa_memory_waiting', 'Requests that are waiting for memory.', 'share', byPool('waitingCount')),
    family('samsa_memory_evictions_total', 'Stalled clients that lost their memory.', 'share', byPool('evictions')),
    limit('samsa_client_sockets_limit', 'File descriptors that clients may use.', sockets.limit),
    family('samsa_client_sockets', 'Open sockets for clients.', 'kind', { kafka: sockets.kafka(), ...sockets.http }),
  ]
}
