/** Metrics for the process and its disk, with the names that the usual Prometheus client for Node.js uses. */
import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks'
import { type MetricFamily, type Sample, single } from '../../../common/metric-families.ts'
import type { StoreLayout } from '../../../../storage/types.ts'

const loopResolutionMs = 20

/** The process metrics. Event loop lag is measured only from the first scrape onward. */
export class ProcessMetrics {
  #loop: IntervalHistogram | undefined

  families(): readonly MetricFamily[] {
    const { rss, heapUsed, heapTotal, external } = process.memoryUsage()
    const { user, system } = process.cpuUsage()
    return [
      single('process_cpu_seconds_total', 'counter', 'CPU time of the process.', (user + system) / 1e6),
      single('process_resident_memory_bytes', 'gauge', 'Resident memory of the process.', rss),
      single(
        'process_start_time_seconds',
        'gauge',
        'Process start time, in seconds since the Unix epoch.',
        Math.round(performance.timeOrigin / 1000),
      ),
      single('nodejs_heap_size_used_bytes', 'gauge', 'Heap in use.', heapUsed),
      single('nodejs_heap_size_total_bytes', 'gauge', 'Size of the heap.', heapTotal),
      single('nodejs_external_memory_bytes', 'gauge', 'Buffers outside the heap.', external),
      ...this.#loopDelay(),
    ]
  }

  /** Returns the event loop lag since the last scrape. */
  #loopDelay(): readonly MetricFamily[] {
    if (this.#loop === undefined) {
      this.#loop = monitorEventLoopDelay({ resolution: loopResolutionMs })
      this.#loop.enable()
      return []
    }
    const loop = this.#loop
    // Subtract the sampling interval, which the histogram's values include.
    const seconds = (nanos: number): number => Math.max(0, nanos / 1e6 - loopResolutionMs) / 1000
    const [median, p99, max] = [seconds(loop.percentile(50)), seconds(loop.percentile(99)), seconds(loop.max)]
    loop.reset()
    return [
      single(
        'nodejs_eventloop_lag_p50_seconds',
        'gauge',
        'Median delay of the event loop since the last scrape.',
        median,
      ),
      single(
        'nodejs_eventloop_lag_p99_seconds',
        'gauge',
        '99th percentile of the event loop delay since the last scrape.',
        p99,
      ),
      single(
        'nodejs_eventloop_lag_max_seconds',
        'gauge',
        'Maximum delay of the event loop since the last scrape.',
        max,
      ),
    ]
  }
}

/** Returns the metrics of the data directory and its file system. */
export async function diskMetrics(dataDir: string, layout: StoreLayout | undefined): Promise<readonly MetricFamily[]> {
  const { bsize, blocks, bavail } = await statfs(dataDir)
  const parts = ['journal', 'index']
  const samples = await Promise.all(
    parts.map(async (part): Promise<Sample> => ({ labels: { part }, value: await sizeOf(join(dataDir, part)) })),
  )
  // Use the segment size that the store tracks, because listing all segment files would make every scrape slow.
  if (layout !== undefined) samples.push({ labels: { part: 'segments' }, value: layout.segmentBytes })
  return [
    {
      name: 'samsa_storage_bytes',
      type: 'gauge',
      help: 'Size of the data directory, reported separately for the journal, the segments and the LevelDB index.',
      samples,
    },
    single('samsa_disk_total_bytes', 'gauge', 'Size of the file system of the data directory.', bsize * blocks),
    single('samsa_disk_free_bytes', 'gauge', 'Free space on the file system of the data directory.', bsize * bavail),
  ]
}

/** Returns the metrics of an open store. */
export function storeMetrics({ unmigratedBytes, producers, isDiskSlow }: StoreLayout): readonly MetricFamily[] {
  return [
    single('samsa_storage_unmigrated_bytes', 'gauge', 'Size of the journal files in store format 3.', unmigratedBytes),
    single('samsa_producer_states', 'gauge', 'Producer states of all partitions on this node.', producers),
    single(
      'samsa_storage_async_writes',
      'gauge',
      '1 while all writes use the thread pool, because the disk was slow recently.',
      Number(isDiskSlow),
    ),
  ]
}

/** Returns the total size of the files in a directory, tolerating files that are deleted in the meantime. */
async function sizeOf(dir: string): Promise<number> {
  const names = await readdir(dir).catch(() => [])
  const sizes = await Promise.all(
    names.map((name) =>
      stat(join(dir, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  )
  return sizes.reduce((sum, size) => sum + size, 0)
}
