/** Implements `chaos()` of a test cluster: the faults of `samsa chaos` that work on in-process nodes. */
import { type ClientFaultOptions, parseClientFault } from '../chaos/client-fault-options.ts'
import { usageFailure } from '../common/failure.ts'
import { enumeration } from '../../common/enumeration.ts'
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import { nearest } from '../../common/nearest.ts'
import { systemRandom } from '../../common/system-deps.ts'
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
import { parseSides, type FaultOptions, linkEnds, parseFaultOptions } from '../chaos/fault-values.ts'

const faults = faultsIn('command', 'testCluster')

/** Injects a fault into the target nodes, or undoes one. Throws Failure if an argument is invalid. */
export async function act(nodes: TestNodes, action: string, target: string, options: FaultOptions): Promise<void> {
  const repair = repairs.find((name) => name === action)
  if (repair !== undefined) return nodes[repair](targetIds(nodes, target, repair === 'start'))
  const kind = kindOf(action)
  const row = faultTable[kind]
  const idsOf = (word: string | number): readonly NodeId[] => targetIds(nodes, String(word).trim(), false)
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
