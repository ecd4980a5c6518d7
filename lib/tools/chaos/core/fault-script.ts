/** Converts the faults of a run to a shell script, and removes faults from such a script. */
import { faultTable } from '../../../common/fault-table.ts'
import { cpuSliceMs } from '../../../common/faults.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { FaultReport } from './downtime.ts'
import type { FaultShape } from './schedule.ts'

/** The comment on the fault that is tried first when a script is shrunk. */
export const suspectMark = '# preceded the worst anomaly'

/** The pause after the last fault, in which clients notice its effects. */
const lastPauseMs: Millis = 1000

/** Returns the command that injects a fault. It selects nodes by role where possible, as the schedule does. */
export function faultCommand(shape: FaultShape, nodes: readonly NodeId[], holdMs: Millis | undefined): string {
  const { kind, target } = shape
  const { scope } = faultTable[kind]
  if (scope === 'directory') return diskLossCommand(shape, nodes.join(' '))
  const hold = holdMs === undefined ? [] : [`--for ${Math.max(1, holdMs)}ms`]
  if (scope === 'allProcesses') return ['samsa chaos kill all', ...hold].join(' ')
  // A role could select the other end of a link.
  const selector =
    scope === 'link' || target.who === 'node'
      ? nodes.join(' ')
      : target.who === 'leader'
        ? `"leader:$SAMSA_CHAOS_TOPIC/${target.partition}"`
        : target.who
  // A scheduled split separates one node from all others.
  const name = kind === 'one-way' || kind === 'split' ? 'isolate' : kind
  return ['samsa chaos', name, selector, ...optionWords(shape), ...hold].join(' ')
}

function optionWords({ kind, direction, delayMs, loss, skewMs }: FaultShape): readonly string[] {
  if (kind === 'cpu-slow') return [`--share ${((100 * cpuSliceMs) / (cpuSliceMs + (delayMs ?? 0))).toFixed(2)}%`]
  return [
    skewMs !== undefined && `${skewMs > 0 ? '+' : ''}${skewMs}ms`,
    direction !== undefined && (kind === 'link' ? '--one-way' : `--${direction}`),
    delayMs !== undefined && `--delay ${delayMs}ms`,
    loss !== undefined && `--loss ${Math.round(100 * loss)}%`,
  ].filter((word) => word !== false)
}

function diskLossCommand({ kind, isDuringOutage }: FaultShape, node: string): string {
  const backup = kind === 'rollback' ? `samsa chaos backup ${node}; sleep 1.5; ` : ''
  const loss = `samsa chaos ${kind} ${node}`
  const duringOutage = `samsa chaos kill all; ${loss} --force; samsa chaos start all`
  return `${backup}samsa wait topic "$SAMSA_CHAOS_TOPIC"; ${isDuringOutage === true ? duringOutage : loss}`
}

/** Returns a script with one line for each fault. `commands` has the result of `faultCommand` by fault id. */
export function faultScript(
  faults: readonly FaultReport[],
  commands: ReadonlyMap<number, string>,
  suspect: number | undefined,
): string {
  const lines = faults.map(({ id, atMs, healedMs = atMs, beside }, index) => {
    const from = beside === undefined ? healedMs : atMs
    const pauseMs = Math.max(0, (faults[index + 1]?.atMs ?? from + lastPauseMs) - from)
    const heal = faults[index - 1]?.beside === id ? '; samsa chaos heal' : ''
    const mark = id === suspect ? ` ${suspectMark}` : ''
    return `${commands.get(id) ?? ':'}${heal}; sleep ${(pauseMs / 1000).toFixed(1)}${mark}`
  })
  return ['#!/bin/sh', 'set -e', ...lines, ''].join('\n')
}

/** Returns the indexes of the lines that inject a fault, and are neither indented nor continued. */
export function faultLines(lines: readonly string[]): readonly number[] {
  const injects = /^(samsa .*; )?samsa chaos (?!(start|resume|heal|backup)\b).*[^\\&|]$/
  return lines.flatMap((line, index) => (injects.test(line) ? index : []))
}
