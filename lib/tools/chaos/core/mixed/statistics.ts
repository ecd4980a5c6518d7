/** Summarizes the latencies and the resource usage of a period of time, in constant memory. */
import type { Millis } from '../../../../common/ids.ts'
import type { Period } from './events.ts'
import { LatencyHistogram } from './histogram.ts'

/** The resources that one node uses. A value is null if it cannot be measured. */
export interface NodeUsage {
  readonly diskBytes: number | null
  readonly memoryBytes: number | null
  readonly descriptors: number | null
}

interface Operations {
  readonly latency: LatencyHistogram
  failed: number
}

const rounded = (ms: Millis): Millis => Math.round(ms * 100) / 100

/** The statistics of one period. */
export class PeriodStatistics {
  readonly #fromMs: Millis
  readonly #tenants = new Map<string, Operations>()
  readonly #disk = { samples: 0, usedBytes: 0, retainedBytes: 0 }
  #writtenBytes = 0
  #memoryBytes: number | null = null
  #descriptors: number | null = null

  constructor(fromMs: Millis) {
    this.#fromMs = fromMs
  }

  addOperation(tenant: string, ms: Millis, writtenBytes: number): void {
    this.#operationsOf(tenant).latency.add(ms)
    this.#writtenBytes += writtenBytes
  }

  addFailure(tenant: string): void {
    this.#operationsOf(tenant).failed++
  }

  /** Adds a sample of all nodes. Its disk usage counts only if it can be compared with the retained bytes. */
  addUsage(nodes: readonly NodeUsage[], retainedBytes: number | null): void {
    for (const { memoryBytes, descriptors } of nodes) {
      if (memoryBytes !== null) this.#memoryBytes = Math.max(this.#memoryBytes ?? 0, memoryBytes)
      if (descriptors !== null) this.#descriptors = Math.max(this.#descriptors ?? 0, descriptors)
    }
    if (retainedBytes === null || nodes.length === 0 || nodes.some(({ diskBytes }) => diskBytes === null)) return
    this.#disk.samples++
    this.#disk.retainedBytes += retainedBytes
    for (const { diskBytes } of nodes) this.#disk.usedBytes += diskBytes ?? 0
  }

  summarize(toMs: Millis): Period {
    const { samples, usedBytes, retainedBytes } = this.#disk
    const tenants = Array.from(this.#tenants, ([tenant, { latency, failed }]) => ({
      tenant,
      count: latency.count,
      failed,
      p50Ms: rounded(latency.quantile(0.5)),
      p99Ms: rounded(latency.quantile(0.99)),
      maxMs: rounded(latency.maxMs),
    }))
    return {
      fromMs: this.#fromMs,
      toMs,
      tenants: tenants.sort((a, b) => (a.tenant < b.tenant ? -1 : 1)),
      writtenBytes: this.#writtenBytes,
      diskBytes: samples === 0 ? null : Math.round(usedBytes / samples),
      retainedBytes: samples === 0 ? null : Math.round(retainedBytes / samples),
      memoryBytes: this.#memoryBytes,
      descriptors: this.#descriptors,
    }
  }

  #operationsOf(tenant: string): Operations {
    let operations = this.#tenants.get(tenant)
    if (operations === undefined)
      this.#tenants.set(tenant, (operations = { latency: new LatencyHistogram(), failed: 0 }))
    return operations
  }
}
