/** Injects and repairs the faults that users name, on any kind of cluster. All functions throw Failure. */
import {
  type FaultKind,
  type FaultParameters,
  faultTable,
  type Injection,
  injectionOf,
  type Repair,
} from '../../common/fault-table.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { systemClock } from '../../common/system-deps.ts'
import { delay } from '../../io/delay.ts'
import type { ChaosActions } from './deps.ts'
import type { FaultNodes, Outcome } from './fault-nodes.ts'
import { linkEnds, parseSides } from './fault-values.ts'
import { isRole, nodesInRack, type Purpose, selectNodes } from './selectors.ts'

/** A fault, and the words that select its nodes, the ends of its link, or its sides. */
export interface FaultRequest {
  readonly kind: FaultKind
  readonly words: readonly string[]
  readonly parameters: FaultParameters
  /** The time after which the fault is repaired, and a signal that repairs it earlier. */
  readonly hold?: { readonly ms: Millis; readonly signal: AbortSignal } | undefined
}

/** Receives the outcomes of an injection, even when that injection has failed on other nodes. */
type Report<Result> = (outcomes: readonly Result[]) => void

/** Injects a fault. With a hold, it also repairs the affected nodes, and returns the outcomes of that repair. */
export async function runFault<Result extends Outcome>(
  nodes: FaultNodes<Result>,
  request: FaultRequest,
  report: Report<Result> = () => undefined,
): Promise<readonly Result[]> {
  const { kind, hold } = request
  const affected = await injectFault(nodes, request, report)
  if (hold === undefined) return []
  await delay(systemClock, hold.ms, hold.signal)
  return repairNodes(nodes, faultTable[kind].repair, affected.map(String))
}

/** Returns the nodes that the repair must reach. */
async function injectFault<Result extends Outcome>(
  nodes: FaultNodes<Result>,
  { kind, words, parameters }: FaultRequest,
  report: Report<Result>,
): Promise<readonly NodeId[]> {
  const row = faultTable[kind]
  if (row.scope === 'sides') {
    const groups = parseSides(
      words.join().replaceAll(/rack:([^,/\s]*)/g, (_, rack: string) => nodesInRack(nodes, rack).join()),
    )
    for (const id of groups.flat()) nodes.requireNode(id)
    await injectAll(nodes, [{ scope: 'sides', groups }], report)
    return groups.flat()
  }
  const purpose = row.scope === 'process' || row.scope === 'link' ? 'fault' : 'brokerFault'
  const selections = await Promise.all(words.map((word) => selectAndRemember(nodes, word, purpose, row.repair)))
  const selected = selections.flat()
  if (row.scope === 'link') {
    const [near = [], far = []] = selections
    const hasRack = words.length === 2 && words.some((word) => word.startsWith('rack:'))
    const pairs = hasRack ? near.flatMap((from) => far.map((to) => [from, to])) : [selected]
    const links = pairs.map((pair) => linkEnds(words, pair))
    await injectAll(
      nodes,
      links.map(([from, to]) => injectionOf(kind, parameters, from, to)),
      report,
    )
    return [...new Set(links.map(([from]) => from))]
  }
  const ids = nodes.members.map(({ id }) => id).filter((id) => selected.includes(id))
  if (row.scope === 'process') {
    const outcomes = await nodes.act(row.action, ids, selectionOf(words))
    report(outcomes)
    return outcomes.flatMap(({ id, changed }) => (changed ? id : []))
  }
  const injections = ids.map((id) => injectionOf(kind, parameters, id))
  await injectAll(nodes, injections, report)
  return ids
}

/** A fault moves a role to another node, but a repair by the same role must reach the first one. */
async function selectAndRemember(nodes: FaultNodes, word: string, purpose: Purpose, repair: Repair) {
  const ids = await selectNodes(nodes, [word], purpose)
  if (isRole(word)) for (const id of ids) await nodes.setRole(repair, id, word)
  return ids
}

/** Reports the outcomes of the injections that succeed, and then throws the first failure. */
export async function injectAll<Result extends Outcome>(
  nodes: FaultNodes<Result>,
  injections: readonly Injection[],
  report: Report<Result> = () => undefined,
): Promise<void> {
  const settled = await Promise.allSettled(injections.map((injection) => nodes.inject(injection)))
  const outcomes = settled.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  if (outcomes.length > 0) report(outcomes)
  const failed = settled.find((result) => result.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}

/** Repairs the nodes that the words select. A role that no fault has used selects its current holder. */
export async function repairNodes<Result extends Outcome>(
  nodes: FaultNodes<Result>,
  repair: Repair,
  words: readonly string[],
): Promise<readonly Result[]> {
  const roles = await Promise.all(nodes.members.map(({ id }) => nodes.roleOf(repair, id)))
  const resolved = words.flatMap((word) =>
    roles.includes(word) ? nodes.members.flatMap(({ id }, index) => (roles[index] === word ? String(id) : [])) : word,
  )
  const ids = await selectNodes(nodes, resolved, repair)
  const outcomes = await nodes.act(repair, ids, selectionOf(words))
  await Promise.all(ids.map((id) => nodes.setRole(repair, id, undefined)))
  return outcomes
}

const selectionOf = (words: readonly string[]): 'all' | 'named' => (words.includes('all') ? 'all' : 'named')

/** Returns the actions of a random schedule. `open` is called for each action, because a cluster can gain nodes. */
export function scheduleActions(open: () => Promise<FaultNodes> | FaultNodes): ChaosActions {
  const fault = (kind: FaultKind) => async (id: NodeId) =>
    void (await runFault(await open(), { kind, words: [String(id)], parameters: {} }))
  const repair = (name: Repair) => async (id: NodeId | 'all') =>
    void (await repairNodes(await open(), name, [String(id)]))
  return {
    kill: fault('kill'),
    pause: fault('pause'),
    stop: fault('stop'),
    resume: repair('resume'),
    start: repair('start'),
    inject: async (injection) => injectAll(await open(), [injection]),
    heal: () => repair('heal')('all'),
  }
}
