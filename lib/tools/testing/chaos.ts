/** Implements `chaos()` of a test cluster: the faults of `samsa chaos` that work on in-process nodes. */
import { type ClientFaultOptions, parseClientFault } from '../chaos/client-fault-options.ts'
import { usageFailure } from '../common/failure.ts'
import { enumeration } from '../../common/enumeration.ts'
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import { nearest } from '../../common/nearest.ts'
import { systemClock, systemRandom } from '../../common/system-deps.ts'
import { delay } from '../../io/delay.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import { findCoordinator } from '../local-cluster/node-targets.ts'
import type { TestNodes } from './nodes.ts'
import {
  type FaultKind,
  faultsIn,
  faultTable,
  type Injection,
  injectionOf,
  isFaultKind,
  repairs,
} from '../../common/fault-table.ts'
import { parseSides, type FaultOptions, linkEnds, parseFaultOptions, parseTimeLimit } from '../chaos/fault-values.ts'

const coordinatorPrefix = 'coordinator:'
const faults = faultsIn('command', 'testCluster')

/** Injects a fault into the target nodes, or undoes one. Throws Failure if an argument is invalid. */
export async function act(
  nodes: TestNodes,
  action: string,
  given: string | NodeId,
  options: FaultOptions & { readonly for?: string },
): Promise<void> {
  const target = String(given)
  const repair = repairs.find((name) => name === action)
  const resolve = (): Promise<string> => withCoordinatorId(nodes, target)
  if (repair !== undefined) {
    // A fault moves a role to another node, but its repair must reach the first one.
    const faulty = nodes.ids.filter((id) => nodes.faultRoles.get(`${repair} ${id}`) === target)
    return repairNodes(
      nodes,
      repair,
      faulty.length > 0 ? faulty : targetIds(nodes, await resolve(), repair === 'start'),
    )
  }
  const kind = kindOf(action)
  const { repair: ending } = faultTable[kind]
  const holdMs = options.for === undefined ? undefined : parseTimeLimit('"for"', options.for)
  const selected = new Map<NodeId, string>()
  const isCoordinator = target.startsWith(coordinatorPrefix)
  await injectKind(nodes, kind, isCoordinator ? await resolve() : target, options, (word) => {
    const selector = String(word).trim()
    const ids = targetIds(nodes, selector, false)
    for (const id of ids) selected.set(id, isCoordinator ? target : selector)
    return ids
  })
  for (const [id, selector] of selected)
    if (selector === 'controller' || selector.includes(':')) nodes.faultRoles.set(`${ending} ${id}`, selector)
  if (holdMs === undefined) return
  await delay(systemClock, holdMs)
  await repairNodes(nodes, ending, [...selected.keys()])
}

/** Replaces `coordinator:GROUP` with a node id, and returns other targets unchanged. */
async function withCoordinatorId(nodes: TestNodes, target: string): Promise<string> {
  if (!target.startsWith(coordinatorPrefix)) return target
  const brokers = nodes.brokers.filter(({ id }) => nodes.stateOf(id) === 'running')
  return String(
    await queryNodes(brokers, 2000, (client) =>
      findCoordinator(client, target.slice(coordinatorPrefix.length), 30_000),
    ),
  )
}

async function repairNodes(nodes: TestNodes, repair: (typeof repairs)[number], ids: readonly NodeId[]): Promise<void> {
  for (const id of ids) nodes.faultRoles.delete(`${repair} ${id}`)
  await nodes[repair](ids)
}

async function injectKind(
  nodes: TestNodes,
  kind: FaultKind,
  target: string,
  options: FaultOptions,
  idsOf: (word: string | number) => readonly NodeId[],
): Promise<void> {
  const row = faultTable[kind]
  if (row.scope === 'process') return nodes[row.action](idsOf(target))
  if (row.scope === 'sides')
    return inject(nodes, { scope: 'sides', groups: parseSides(target).map((side) => side.flatMap(idsOf)) })
  const parameters = parseFaultOptions(kind, options, 'object')
  if (row.scope === 'link') {
    const words = target.split(',')
    return inject(nodes, injectionOf(kind, parameters, ...linkEnds(words, words.flatMap(idsOf))))
  }
  for (const id of idsOf(target)) inject(nodes, injectionOf(kind, parameters, id))
}

function kindOf(action: string): FaultKind {
  const kind = faults.find((name) => name === action)
  if (kind !== undefined) return kind
  if (action === 'clients') throw usageFailure('client faults have their own method: use clientFault().')
  rejectIfUnsupported(action)
  const actions = [...faults, ...repairs]
  const near = nearest(action, actions)
  throw usageFailure(
    near === undefined
      ? `"${action}" is not a chaos action. The actions are ${enumeration(actions)}.`
      : `"${action}" is not a chaos action: did you mean "${near}"?`,
  )
}

/** Throws Failure for a fault that does not work on in-process nodes. */
export function rejectIfUnsupported(word: string): void {
  if (isFaultKind(word) && !faultsIn('testCluster').includes(word))
    throw usageFailure(
      `"${word}" needs nodes with their own processes and directories, but these nodes run inside the test.`,
      `Run the tests with "samsa exec", and call "samsa chaos ${word}".`,
    )
}

/** Injects a fault into its running nodes. */
export function inject({ running }: TestNodes, injection: Injection): void {
  const add = (id: NodeId, fault: Fault): void => running.get(id)?.faults?.inject([fault])
  if (injection.scope === 'node') return add(injection.node, injection.fault)
  if (injection.scope === 'links') {
    const { node, peer, fault, direction } = injection
    return add(node, { ...fault, peers: peer === 'all' ? peer : [peer], direction })
  }
  for (const group of injection.groups) {
    const peers = injection.groups.filter((other) => other !== group).flat()
    for (const id of group) add(id, { kind: 'cut', peers, direction: 'both' })
  }
}

const clientFaultOptions = 'node delay jitter bandwidth error clientId api topic group share for seed'.split(' ')

/** Injects a client fault into the running nodes of the target. Throws Failure if an argument is invalid. */
export function faultClients(nodes: TestNodes, effect: string, options: ClientFaultOptions & { node?: string }): void {
  const unknown = Object.keys(options).find((name) => !clientFaultOptions.includes(name))
  if (unknown !== undefined)
    throw usageFailure(`clientFault() has no option "${unknown}".`, `Its options are ${clientFaultOptions.join(', ')}.`)
  const fault = parseClientFault(effect, options)
  for (const id of targetIds(nodes, options.node ?? 'all', false)) nodes.running.get(id)?.faults?.inject([fault])
}

/**
 * Resolves a target to node ids. `random` picks a running node, or a stopped one if `isDown` is set. Throws Failure.
 */
function targetIds({ ids, running }: TestNodes, target: string, isDown: boolean): readonly NodeId[] {
  if (target === 'all') return ids
  if (target === 'random') {
    const candidates = ids.filter((id) => running.has(id) !== isDown)
    const id = candidates[systemRandom.below(Math.max(1, candidates.length))]
    return id === undefined ? [] : [id]
  }
  const [newest] = [...running.values()]
    .map(({ quorum }) => quorum)
    .sort((a, b) => b.epoch - a.epoch || b.image.endOffset - a.image.endOffset)
  const [, topic, partition = '0'] = /^leader:(.+?)(?:\/(\d{1,9}))?$/.exec(target) ?? []
  const id =
    target === 'controller'
      ? newest?.leader
      : topic === undefined
        ? Number(target)
        : newest?.image.topicsByName.get(topic)?.partitions[Number(partition)]?.leader
  if (id !== undefined && ids.includes(id)) return [id]
  throw usageFailure(
    `"${target}" does not match any node.`,
    `Use one of ${ids.join(', ')}, "controller", "leader:TOPIC/PARTITION", "random" or "all".`,
  )
}
