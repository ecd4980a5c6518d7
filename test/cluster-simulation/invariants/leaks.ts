/** Checks that the nodes that survive a history return all their reservations and pooled buffers when they close. */
import { observeLoans } from '../../../lib/common/buffer-pool.ts'
import { describeReservations } from '../../../lib/node/start/leak-check.ts'
import type { Scene } from '../faults/scene.ts'
import { listenToMarks } from '../modules/mark.ts'
import type { Process } from '../world/process.ts'
import { listen } from './probes.ts'

const closingMs = 60_000

/** Records the buffers of each process. The returned function closes the nodes, and describes their first leak. */
export function watchLeaks({ world: { events }, cluster }: Scene): () => Promise<string | undefined> {
  const loans = new Map<Process, Set<{ bytes: number; at: number; origin: string }>>()
  observeLoans((bytes) => {
    const own = loans.get(events.current) ?? new Set()
    // Only a run with --trace has stack traces.
    const loan = { bytes, at: events.now, origin: Error.stackTraceLimit > 0 ? new Error('taken').stack : '' }
    loans.set(events.current, own.add(loan))
    return () => own.delete(loan)
  })

  function leakOf({ process, running }): string | undefined {
    if (!process.isAlive) return undefined
    const [loan] = loans.get(process) ?? []
    const [reservation] = describeReservations(running.budget.pools)
    if (reservation !== undefined) return `${process.name} is closed, but ${reservation}`
    return (
      loan && `${process.name} never released ${loan.bytes} bytes from ${(loan.at / 1000).toFixed(4)} s ${loan.origin}`
    )
  }

  return async () => {
    // The history is over, so closing the nodes must neither trigger a fault nor count as reaching a mark.
    listen([])
    listenToMarks(() => undefined)
    const nodes = cluster.nodes.filter((node) => node.running !== undefined && !node.runsEarlierRelease)
    const closed = []
    for (const { process, running } of nodes)
      events.after(0, () => void running.kill().then(() => closed.push({ process, running })), process)
    const findLeak = () => closed.map(leakOf).find((leak) => leak !== undefined)
    const deadline = events.now + closingMs
    await events.run(() => events.now > deadline || (closed.length === nodes.length && findLeak() === undefined))
    return findLeak()
  }
}
