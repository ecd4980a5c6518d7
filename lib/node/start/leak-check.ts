/**
 * Checks that stopped nodes have returned all reservations and pooled buffers. Only Samsa's own test runner enables the
 * check. It runs when the event loop is empty, so no I/O can be in flight, and it never runs in a killed process.
 */
import { appendFileSync } from 'node:fs'
import { observeLoans, poisonReleasedBuffers } from '../../common/buffer-pool.ts'
import type { NodeBudget } from './budget.ts'

type Pools = NodeBudget['pools']

/** Describes the memory that clients hold or wait for. */
export function describeReservations(pools: Pools): string[] {
  return Object.entries(pools)
    .filter(([, { usedBytes, waitingCount }]) => usedBytes !== 0 || waitingCount !== 0)
    .map(
      ([name, pool]) =>
        `the pool "${name}" has ${pool.usedBytes} reserved bytes and ${pool.waitingCount} waiting clients`,
    )
}

/** The buffers that were taken while a node ran, and are still in use. All nodes of a process share one buffer pool. */
const loans = new Set<{ readonly description: string }>()
/** The pools that were still in use when their node stopped. Others are not kept, so that their nodes are collected. */
const busyPools: Pools[] = []
let runningNodes = 0
let isInstalled = false

function recordLoan(bytes: number): (() => void) | undefined {
  if (runningNodes === 0) return undefined
  const origin =
    process.env['SAMSA_TRACE_BUFFERS'] === '1' ? new Error('taken').stack : 'SAMSA_TRACE_BUFFERS=1 shows its origin'
  const loan = { description: `a buffer of ${bytes} bytes was not released; ${origin}` }
  loans.add(loan)
  return () => loans.delete(loan)
}

function hasRequests({ requests }: Pools): boolean {
  return requests.heldBytes > 0
}

function report(path: string): void {
  // A request may still wait for a timer that does not keep the process alive, and it still owns its memory.
  if (runningNodes > 0 || busyPools.some(hasRequests)) return
  const leaks = [
    ...busyPools.splice(0).flatMap(describeReservations),
    ...Array.from(loans, ({ description }) => description),
  ]
  loans.clear()
  for (const leak of leaks.slice(0, 10))
    appendFileSync(path, `${JSON.stringify(`after a node has stopped, ${leak}`)}\n`)
}

/** Watches a node if the test runner asks for it. Call the returned function when the node has stopped. */
export function watchForLeaks(pools: Pools): () => void {
  if (process.env['SAMSA_POISON_BUFFERS'] === '1') poisonReleasedBuffers()
  const path = process.env['SAMSA_VIOLATIONS_FILE']
  if (path === undefined) return () => undefined
  runningNodes++
  if (!isInstalled) {
    isInstalled = true
    observeLoans(recordLoan)
    process.on('beforeExit', report.bind(undefined, path))
  }
  return () => {
    runningNodes--
    if (hasRequests(pools) || describeReservations(pools).length > 0) busyPools.push(pools)
  }
}
