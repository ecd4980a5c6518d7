/** Prints the statistics of the mixed workload. */
import { addTo } from '../../../common/lists.ts'
import { bytes, count, duration } from '../../../common/quantities.ts'
import type { CatchUp, MixedReport, Period } from '../../chaos/core/mixed/events.ts'
import { print, table } from '../shared/output.ts'

const shown = (value: number | null | undefined, format: (value: number) => string): string =>
  value === null || value === undefined ? '-' : format(value)

function tenantTable({ tenants }: Period): string {
  const rows = tenants.map(({ tenant, count: operations, failed, p50Ms, p99Ms, maxMs }) => [
    tenant,
    count(operations),
    count(failed),
    ...[p50Ms, p99Ms, maxMs].map((ms) => (operations === 0 ? '-' : duration(ms))),
  ])
  return table(['TENANT', 'OPERATIONS', 'FAILED', 'P50', 'P99', 'MAX'], rows)
}

function catchUpTable(catchUps: readonly CatchUp[]): string {
  const byFault = new Map<string, number[]>()
  for (const { fault, ms } of catchUps.toSorted((a, b) => a.ms - b.ms)) addTo(byFault, fault, ms)
  const rows = Array.from(byFault, ([fault, times]) => [
    fault,
    times.length,
    shown(times[times.length >> 1], duration),
    shown(times.at(-1), duration),
  ])
  return table(['REPLICA CATCH-UP AFTER', 'TIMES', 'MEDIAN', 'MAX'], rows)
}

function windowTable(windows: readonly Period[]): string {
  const row = (name: string, cell: (window: Period) => string): string[] => [name, ...windows.map(cell)]
  const names = new Set(windows.flatMap(({ tenants }) => tenants.map(({ tenant }) => tenant)))
  const p99Of = ({ tenants }: Period, name: string): number | undefined =>
    tenants.find((latency) => latency.tenant === name && latency.count > 0)?.p99Ms
  return table(
    row('WINDOW UNTIL', ({ toMs }) => `${count(toMs / 1000)} s`),
    [
      row('written', ({ writtenBytes }) => bytes(writtenBytes)),
      row('retained, mean', ({ retainedBytes }) => shown(retainedBytes, bytes)),
      row('disk usage, mean', ({ diskBytes }) => shown(diskBytes, bytes)),
      row('disk / retained', ({ diskBytes, retainedBytes }) =>
        diskBytes === null || retainedBytes === null || retainedBytes === 0
          ? '-'
          : (diskBytes / retainedBytes).toFixed(2),
      ),
      row('node memory, max', ({ memoryBytes }) => shown(memoryBytes, bytes)),
      row('node descriptors, max', ({ descriptors }) => shown(descriptors, count)),
      ...Array.from(names, (name) => row(`p99 ${name}`, (window) => shown(p99Of(window, name), duration))),
    ],
  )
}

/** Prints the tenants' latencies, the catch-up times of replicas, and the time windows. */
export function printMixedReport({ total, catchUps, windows }: MixedReport): void {
  if (total !== null) print(`${tenantTable(total)}\n`)
  if (catchUps.length > 0) print(`${catchUpTable(catchUps)}\n`)
  if (windows.length > 0) print(`${windowTable(windows)}\n`)
}
