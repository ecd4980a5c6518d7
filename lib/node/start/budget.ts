/** Divides the memory and the file descriptors of a node among its components. */
import type { Clock } from '../../common/deps.ts'
import { type BrokerConfig, explicit } from '../../config/resolve.ts'
import { MemoryPool } from '../../io/memory-pool.ts'
import { maxClientSockets, SocketBudget } from '../../io/socket-budget.ts'
import { memoryLimitBytes } from '../../platform/memory-limit.ts'
import { openFilesLimit } from '../../platform/process-table.ts'
import { defaultLimits } from '../../../storage/limits.ts'
import { RequestMemory } from '../server/network/request-memory.ts'

/** The memory of Node.js, the code and the buffers of replication, which no client can take. */
const baseBytes = 160 << 20
/** The default budget of a node inside another program, such as a test, which must not depend on the machine. */
const embeddedBytes = 4 * 2 ** 30
const minDividedBytes = 32 << 20
/** More memory would not make these shares faster. */
const maxResponseBytes = 128 << 20
const maxHttpBytes = 1 << 30

/** The size of each share in bytes. */
export type MemoryShares = Readonly<
  Record<'requests' | 'responses' | 'http' | 'tail_cache' | 'drain' | 'compaction', number>
>

/** The limited resources of a node. */
export interface NodeBudget {
  readonly totalBytes: number
  readonly shares: MemoryShares
  readonly pools: { readonly requests: RequestMemory; readonly responses: MemoryPool; readonly http: MemoryPool }
  /** The memory that the current compaction round uses. */
  readonly compaction: { usedBytes: () => number }
  readonly sockets: SocketBudget
}

/**
 * Divides about a third of the memory above `baseBytes`. The rest is left for the heap, and for garbage that has not
 * been collected yet. A config that is set explicitly replaces its share.
 */
export function memoryShares(config: BrokerConfig, totalBytes: number): MemoryShares {
  const unit = Math.floor(Math.max(minDividedBytes, totalBytes - baseBytes) / 24)
  const configured = (name: 'samsa.tail.cache.bytes' | 'log.cleaner.dedupe.buffer.size'): number =>
    config[explicit].has(name) ? config[name] : Math.min(config[name], unit)
  const requests = config['queued.max.request.bytes']
  return {
    requests: requests > 0 ? requests : Math.min(config['socket.request.max.bytes'] * 1.25, 2 * unit),
    responses: Math.min(maxResponseBytes, 2 * unit),
    http: Math.min(maxHttpBytes, 2 * unit),
    tail_cache: configured('samsa.tail.cache.bytes'),
    drain: Math.min(defaultLimits.maxCopyBytes, unit),
    compaction: configured('log.cleaner.dedupe.buffer.size'),
  }
}

/** Creates the budget of a node. `clock` is its running clock. */
export function nodeBudget(
  { config, ownsProcess = false }: { readonly config: BrokerConfig; readonly ownsProcess?: boolean },
  clock: Clock,
): NodeBudget {
  const totalBytes = config['samsa.memory.bytes'] ?? (ownsProcess ? memoryLimitBytes() : embeddedBytes)
  const shares = memoryShares(config, totalBytes)
  const stallMs = config['samsa.connection.stall.timeout.ms']
  return {
    totalBytes,
    shares,
    pools: {
      requests: new RequestMemory(shares.requests, clock, stallMs),
      responses: new MemoryPool(shares.responses, clock, stallMs),
      http: new MemoryPool(shares.http, clock, stallMs),
    },
    compaction: { usedBytes: () => 0 },
    sockets: new SocketBudget(maxClientSockets(openFilesLimit())),
  }
}
