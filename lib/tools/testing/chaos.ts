/** Implements `chaos()` of a test cluster: the faults of `samsa chaos` that work on in-process nodes. */
import { type ClientFaultOptions, parseClientFault } from '../chaos/client-fault-options.ts'
import { defaultDiskDelayMs, parseDelay, parseLoss, parseSides, parseSkew } from '../chaos/fault-values.ts'
import { usageFailure } from '../common/failure.ts'
import { enumeration } from '../../common/enumeration.ts'
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import { nearest } from '../../common/nearest.ts'
import { systemRandom } from '../../common/system-deps.ts'
import type { TestNodes } from './nodes.ts'

interface FaultOptions {
  readonly delay?: string
  readonly loss?: string
  readonly by?: string
}

const actions = 'kill pause resume stop start isolate split slow disk-full disk-slow skew heal'.split(' ')

/** Injects a fault into the target nodes, or undoes one. Throws Failure if an argument is invalid. */
export async function act(nodes: TestNodes, action: string, target: string, options: FaultOptions): Promise<void> {
  if (!actions.includes(action)) {
    const near = nearest(action, actions)
    throw usageFailure(
      near === undefined
        ? `"${action}" is not a chaos action. The actions are ${enumeration(actions)}.`
        : `"${action}" is not a chaos action: did you mean "${near}"?`,
    )
  }
  if (action === 'split') return split(nodes, target)
  const ids = targetIds(nodes, target, action === 'start')
  switch (action) {
    case 'pause':
      return nodes.pause(ids)
    case 'resume':
      return nodes.resume(ids)
    case 'kill':
      return nodes.kill(ids)
    case 'stop':
      return nodes.stop(ids)
    case 'start':
      return nodes.start(ids)
    case 'heal':
      return nodes.heal(ids)
    default: {
      const fault = faultOf(action, options)
      for (const id of ids) nodes.running.get(id)?.faults?.inject([fault])
    }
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

/** Cuts the links between groups of nodes, such as 1,2/3. */
function split(nodes: TestNodes, sides: string): void {
  const groups = parseSides(sides)
  for (const id of groups.flat()) targetIds(nodes, String(id), false)
  for (const group of groups) {
    const peers = groups.filter((other) => other !== group).flat()
    for (const id of group) nodes.running.get(id)?.faults?.inject([{ kind: 'cut', peers, direction: 'both' }])
  }
}

function faultOf(action: string, { delay, loss, by }: FaultOptions): Fault {
  const links = { peers: 'all', direction: 'both' } as const
  switch (action) {
    case 'isolate':
      return { kind: 'cut', ...links }
    case 'slow':
      if (delay === undefined && loss === undefined)
        throw usageFailure("slow needs a delay, a loss, or both, such as { delay: '200ms', loss: '5%' }.")
      return {
        kind: 'slow',
        ...links,
        delayMs: delay === undefined ? 0 : parseDelay(delay),
        lossRate: loss === undefined ? 0 : parseLoss(loss),
      }
    case 'disk-full':
      return { kind: 'diskFull' }
    case 'disk-slow':
      return { kind: 'diskSlow', delayMs: delay === undefined ? defaultDiskDelayMs : parseDelay(delay) }
    case 'skew':
      if (by === undefined) throw usageFailure("skew needs a clock offset, such as { by: '+30s' }.")
      return { kind: 'skew', skewMs: parseSkew(by) }
    default:
      throw new Error(`${action} is not a fault`)
  }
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
