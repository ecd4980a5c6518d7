/** Formats the problems and warnings of a cluster, each with the command that fixes it. */
import type { Assessment } from '../../../common/health/assessment.ts'
import type { NodeState } from '../../../common/health/node-conditions.ts'
import type { Problem } from '../../../common/health/problem.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import type { Target } from '../target/resolve.ts'
import { type Style, styled } from './output.ts'

/** Returns the flags with which a suggested command selects the same cluster. */
export function clusterFlagsOf({ state, profile, addresses }: Target): string {
  if (state !== undefined) return dirFlag(state.dir)
  return profile === undefined ? ` --bootstrap ${addresses}` : ` --profile ${profile.name}`
}

function fixLine(command: string, clusterFlags: string): string {
  // These commands run on the machine of the node, and accept no address.
  const isOnMachine = /^samsa (chaos|node) /.test(command) && !clusterFlags.startsWith(' --dir')
  return `  Fix: ${command}${isOnMachine ? '' : clusterFlags}`
}

/** Formats problems. Consecutive problems with the same command share it. */
export function problemLines(problems: readonly Problem[], clusterFlags: string): readonly string[] {
  return problems.flatMap(({ kind, message, command }, index) => [
    styled(message, kind === 'injectedFault' || kind === 'unobserved' ? 'yellow' : 'red'),
    ...(command === null || command === problems[index + 1]?.command ? [] : [fixLine(command, clusterFlags)]),
  ])
}

/** Formats the warnings. Without an active controller, they are not checked. */
export function warningLines({ warnings, isCurrent }: Assessment, clusterFlags: string): readonly string[] {
  if (warnings === null)
    return isCurrent ? [styled('The cluster did not respond to the check for warnings.', 'yellow')] : []
  return warnings.flatMap(({ message, command }) => [
    styled(`Warning: ${message}`, 'yellow'),
    fixLine(command, clusterFlags),
  ])
}

const styles: Readonly<Partial<Record<NodeState, Style>>> = { running: 'green', dead: 'red', impaired: 'red' }

/** Formats the state of a node for a table. */
export function stateCell({ nodes }: Assessment, id: number): string {
  const state = nodes.find((node) => node.id === id)?.state ?? 'unknown'
  return styled(state, styles[state] ?? 'yellow')
}

/** Describes which writes fail during an outage. */
export function outageLines({ rating, problems }: Assessment): readonly string[] {
  if (rating !== 'outage') return []
  return Object.entries(failingWrites)
    .filter(([cause]) => problems.some(({ kind }) => kind === cause))
    .map(([, text]) => styled(text, 'red'))
}

const failingWrites = {
  noController: 'Writes fail with acks=all if an in-sync replica is down, because no controller can remove it.',
  offline: 'Writes fail in the partitions without a leader.',
  underMinIsr: 'Writes fail with acks=all in the partitions below min.insync.replicas.',
  diskFull: 'Writes fail in the partitions whose leader has a full disk.',
} satisfies Partial<Record<Problem['kind'], string>>
