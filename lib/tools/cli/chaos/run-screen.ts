/** Shows the progress of a chaos run: a screen that is updated on a terminal, and a periodic line otherwise. */
import type { FaultEvent, HealedEvent } from '../../chaos/core/events.ts'
import type { ProcessState } from '../../chaos/deps.ts'
import type { Phase, RunView } from '../../chaos/run.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { cutOff, say, forStream, styled, table } from '../shared/output.ts'

/** The current state of a run and its cluster. */
export interface ScreenView extends RunView {
  readonly seed: number
  readonly durationMs: number
  readonly faultsPlanned: number
  readonly processes: ReadonlyMap<number, ProcessState>
}

const phases: Readonly<Record<Phase, string>> = {
  starting: 'waiting for all replicas to be in sync',
  running: 'running',
  recovering: 'all faults healed; waiting for the cluster to recover',
  reading: 'reading all records again',
}

/** The maximum number of partitions that are listed. */
const maxPartitions = 12

/** The progress display. Call `close` before printing anything else. */
export class ChaosScreen {
  readonly #isTerminal: boolean
  #drawnLines = 0
  #rates: (readonly [atMs: number, acknowledged: number])[] = []
  #printedAt = -Infinity

  constructor(style: 'screen' | 'lines') {
    this.#isTerminal = style === 'screen'
  }

  /** Updates the screen; without a terminal, prints a line every ten seconds. */
  show(view: ScreenView): void {
    this.#rates.push([view.elapsedMs, view.counts.acknowledged])
    // A rate needs two samples, which can be far apart on a busy machine.
    this.#rates = this.#rates.filter(([atMs], index, all) => view.elapsedMs - atMs < 2000 || index >= all.length - 2)
    if (this.#isTerminal) this.#draw(this.#lines(view))
    else if (view.elapsedMs - this.#printedAt >= 10_000) {
      this.#printedAt = view.elapsedMs
      const waiting = view.obstacle === undefined || view.elapsedMs < 1000 ? '' : `; waiting, because ${view.obstacle}`
      say(`${stamp(view.elapsedMs)}  ${this.#summary(view)}${waiting}`)
    }
  }

  /** Prints that a fault was injected or healed, unless the output is a terminal. */
  fault(event: FaultEvent | HealedEvent, what: string): void {
    if (!this.#isTerminal) say(`${stamp(event.t)}  ${event.e === 'fault' ? what : `healed: ${what}`}`)
  }

  /** Leaves the last screen in place. */
  close(): void {
    this.#drawnLines = 0
  }

  #draw(lines: readonly string[]): void {
    const width = process.stderr.columns || 120
    // A wrapped line would move all lines below it.
    const cut = lines.map((line) => cutOff(line, width))
    const up = this.#drawnLines > 0 ? `\x1b[${this.#drawnLines}A` : ''
    process.stderr.write(`${up}${cut.map((line) => `\x1b[2K${forStream(line, process.stderr)}\n`).join('')}\x1b[J`)
    this.#drawnLines = lines.length
  }

  #lines(view: ScreenView): readonly string[] {
    const { seed, durationMs, elapsedMs, phase, faultsBegun, faultsPlanned, partitions, processes, answering, faults } =
      view
    const time = `${duration(Math.min(elapsedMs, durationMs))} of ${duration(durationMs)}`
    const nodes = [...processes].map(([id, state]) => {
      const leads = partitions.filter(({ leader }) => leader === id).length
      const inSync = partitions.filter(({ isr }) => isr.includes(id)).length
      const shown =
        state === 'running'
          ? answering.includes(id)
            ? styled('running', 'green', process.stderr)
            : 'running, no answer'
          : styled(state === 'gone' ? 'down' : state, 'red', process.stderr)
      return [id, shown, leads, inSync]
    })
    const shown = partitions
      .slice(0, maxPartitions)
      .map(({ leader, isr }, partition) => `${partition}→${leader < 0 ? '?' : leader} (${isr.length})`)
    const more = partitions.length > maxPartitions ? ` … ${partitions.length - maxPartitions} more` : ''
    return [
      `${styled(`Chaos, seed ${seed}`, 'bold', process.stderr)}: ${time}, fault ${faultsBegun} of ${faultsPlanned}, ${phases[phase]}`,
      ...table(['NODE', 'STATE', 'LEADS', 'IN SYNC'], nodes).split('\n'),
      `Leaders (in sync): ${shown.join('  ')}${more}`,
      `Active faults: ${faults.length === 0 ? 'none' : styled(faults.join('; '), 'yellow', process.stderr)}`,
      this.#summary(view),
    ]
  }

  #summary({ counts, longestMs, anomalies }: ScreenView): string {
    const [first, last] = [this.#rates[0], this.#rates.at(-1)]
    const rate =
      first === undefined || last === undefined || last[0] === first[0]
        ? 0
        : ((last[1] - first[1]) * 1000) / (last[0] - first[0])
    const anomalyText = plural(anomalies, 'anomaly', 'anomalies')
    return `${count(rate)} records/s, ${count(counts.acknowledged)} acknowledged, ${count(counts.read)} read, longest gap ${duration(longestMs)}, ${anomalies > 0 ? styled(anomalyText, 'red', process.stderr) : anomalyText}`
  }
}

function stamp(ms: number): string {
  return `${(ms / 1000).toFixed(1).padStart(6)} s`
}
