/**
 * The health model: derives the problems of a cluster from its metadata and the reports of its brokers. It runs in the
 * caller, because health is needed most when there is no controller.
 */
import { nodeNames } from '../enumeration.ts'
import type { NodeId } from '../ids.ts'
import { plural } from '../quantities.ts'
import type { Problem } from './problem.ts'
import type { BrokerHealth } from './reports.ts'
import { slowProblems } from './slow-problems.ts'

/** The observations from which health is derived. A caller omits the ones that it does not have. */
export interface HealthFacts {
  /** The reason why there is no active controller, if there is none. */
  readonly noController?: string | undefined
  readonly fenced: readonly NodeId[]
  /** The nodes that are not fetching the metadata log, or are behind. */
  readonly unresponsive?: readonly NodeId[]
  readonly forks?: readonly { readonly nodeId: NodeId; readonly message: string }[]
  readonly fullDisks?: readonly NodeId[]
  readonly stores?: readonly MissingFiles[]
  readonly partitions?: Readonly<Record<PartitionCondition, number>> | null | undefined
  /** The reports of the brokers that have responded. */
  readonly reports: readonly BrokerHealth[]
}

interface MissingFiles {
  readonly broker: NodeId
  readonly missingFiles: number
  readonly firstMissingFile: string | null
}

type PartitionCondition = 'offline' | 'underMinIsr' | 'underReplicated'

/** Returns the problems. Causes come before their effects on partitions. */
export function healthProblems(facts: HealthFacts): readonly Problem[] {
  const { noController, fenced, unresponsive = [], forks = [], fullDisks = [], stores = [], reports } = facts
  const isUnforked = (id: NodeId): boolean => !forks.some(({ nodeId }) => nodeId === id)
  const problems: Problem[] = []
  const add = (kind: Problem['kind'], nodes: readonly NodeId[], summary: string, message: string): void =>
    void problems.push({ kind, nodes, summary, message })
  if (noController !== undefined)
    add('noController', [], 'No active controller is responding', noControllerText(noController))
  for (const { nodeId, message } of forks) add('fork', [nodeId], `Node ${nodeId} stays out of the cluster`, message)
  for (const id of fenced.filter(isUnforked)) {
    const message = `Broker ${id} is fenced: it is down, or cannot reach the active controller.`
    add('fenced', [id], `Node ${id} is ${reports.some(({ nodeId }) => nodeId === id) ? 'fenced' : 'down'}`, message)
  }
  for (const id of unresponsive.filter(isUnforked)) {
    const message = `Node ${id} is down, or has not caught up with the metadata log.`
    add('unresponsive', [id], `Node ${id} is unresponsive`, message)
  }
  for (const id of fullDisks) add('diskFull', [id], `The disk of node ${id} is full`, describeFullDisks([id], []) ?? '')
  for (const store of stores.filter(({ missingFiles }) => missingFiles > 0))
    add('missingFiles', [store.broker], `Node ${store.broker} has missing files`, missingFilesText(store))
  return [...problems, ...slowProblems(reports, fenced), ...partitionProblems(facts)]
}

/** Formats the warning for a cluster without an active controller. */
export function noControllerText(reason: string): string {
  return `There is no active controller: ${reason}.`
}

/** Describes the full disks of some nodes, of which those in `down` are not running. */
export function describeFullDisks(ids: readonly NodeId[], down: readonly NodeId[]): string | undefined {
  if (ids.length === 0) return undefined
  const next = down.some((id) => ids.includes(id))
    ? 'Free some space before you restart it'
    : `Free some space, and ${ids.length === 1 ? 'the node' : 'the nodes'} will resume`
  return `The disk of ${nodeNames(ids)} is full. ${next}.`
}

function missingFilesText({ broker, missingFiles, firstMissingFile }: MissingFiles): string {
  return `Node ${broker} has ${plural(missingFiles, 'segment file that is', 'segment files that are')} missing or too short, such as segments/${firstMissingFile ?? ''}. Put the files back and restart the node, before you delete any records.`
}

function partitionProblems({ partitions }: HealthFacts): readonly Problem[] {
  const states = [
    ['offline', 'offline'],
    ['underMinIsr', 'below "min.insync.replicas"'],
    ['underReplicated', 'under-replicated'],
  ] as const
  return states.flatMap(([kind, state]) => {
    const count = partitions?.[kind] ?? 0
    const phrase = `${plural(count, 'partition is', 'partitions are')} ${state}`
    const summary = kind === 'offline' ? plural(count, 'partition has no leader', 'partitions have no leader') : phrase
    return count === 0 ? [] : { kind, nodes: [], summary, message: `${phrase}.` }
  })
}
