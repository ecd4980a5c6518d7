/** Shows the progress of `samsa chaos app`: one line that is updated on a terminal, and a periodic line otherwise. */
import type { Millis } from '../../../common/ids.ts'
import { count, plural } from '../../../common/quantities.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import type { ApplicationView } from '../../chaos/application/run-types.ts'
import { cutOff, say } from '../shared/output.ts'

const terminalMs: Millis = 250
const otherMs: Millis = 10_000

/** Shows the progress until the returned function is called. The run without faults has no plan. */
export function showProgress(view: () => ApplicationView, plan: FaultPlan | undefined): () => void {
  const { isTTY, columns } = process.stderr
  const show = (): void => {
    const line = progressLine(view(), plan)
    if (isTTY) process.stderr.write(`\r\x1b[2K${cutOff(line, (columns || 120) - 1)}`)
    else say(line)
  }
  const timer = setInterval(show, isTTY ? terminalMs : otherMs)
  return () => {
    clearInterval(timer)
    if (isTTY) process.stderr.write('\r\x1b[2K')
  }
}

/** Formats the current progress. */
export function progressLine(view: ApplicationView, plan: FaultPlan | undefined): string {
  const { phase, elapsedMs, inputs, results, faults, faultsBegun } = view
  const done = `${count(inputs)} records${results === undefined ? '' : `, ${plural(results, 'result')}`}`
  if (phase === 'starting') return 'waiting until the application is ready for input'
  if (phase === 'blocked') return `${done}; waiting until an open transaction ends or times out`
  if (phase === 'waiting') return `${done}; waiting until the application is idle`
  if (plan === undefined) return done
  const { durationMs, isExhaustive, points } = plan
  const now = faults.length === 0 ? '' : `: ${faults.join('; ')}`
  const time =
    isExhaustive === true
      ? `${Math.round(elapsedMs / 1000)} s, ${view.pointsTried} of ${points.length} crash points`
      : `${Math.min(Math.round(elapsedMs / 1000), Math.round(durationMs / 1000))} of ${durationMs / 1000} s`
  return `${time}, ${done}, ${plural(faultsBegun, 'fault')}${now}`
}
