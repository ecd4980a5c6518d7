/** Implements `chaos()` and `clientFault()` of a test cluster: the faults of `samsa chaos` on in-process nodes. */
import { enumeration } from '../../common/enumeration.ts'
import { type FaultKind, faultsIn, faultTable, isFaultKind, optionsOfFault, repairs } from '../../common/fault-table.ts'
import type { NodeId } from '../../common/ids.ts'
import { nearest } from '../../common/nearest.ts'
import { warn } from '../../common/system-deps.ts'
import { type ClientFaultOptions, parseClientFault } from '../chaos/client-fault-options.ts'
import { injectAll, repairNodes, runFault } from '../chaos/fault-commands.ts'
import { type FaultOptions, parseFaultOptions, parseTimeLimit } from '../chaos/fault-values.ts'
import { selectNodes } from '../chaos/selectors.ts'
import { usageFailure } from '../common/failure.ts'
import type { FaultNodes } from '../chaos/fault-nodes.ts'
import { faultNodes } from './fault-nodes.ts'
import type { TestNodes } from './nodes.ts'
import { warnOfUnknownOptions } from './unknown-options.ts'

const faults = faultsIn('command', 'testCluster')

type ActionOptions = FaultOptions & { readonly for?: string }

/** Resolves when the latest call on a cluster has begun to act on its nodes. */
const lastCalls = new WeakMap<TestNodes, Promise<void>>()

/**
 * Injects a fault into the target nodes, or undoes one. Overlapping calls select their nodes in order, so that each one
 * sees the faults of the others. Throws Failure if an argument is invalid.
 */
export async function act(
  testNodes: TestNodes,
  action: string,
  target: string | NodeId,
  options: ActionOptions,
): Promise<void> {
  const earlier = lastCalls.get(testNodes)
  let begin = (): void => undefined
  lastCalls.set(testNodes, new Promise((resolve) => (begin = resolve)))
  await earlier
  const nodes = faultNodes(testNodes, warn)
  const begun = <T>(work: T): T => {
    begin()
    return work
  }
  const inTurn: FaultNodes = {
    ...nodes,
    act: (...args) => begun(nodes.act(...args)),
    inject: (injection) => begun(nodes.inject(injection)),
  }
  await actOn(inTurn, [action, target], options, testNodes.ended).finally(begin)
}

async function actOn(
  nodes: FaultNodes,
  [action, target]: readonly [string, string | NodeId],
  options: ActionOptions,
  signal: AbortSignal,
): Promise<void> {
  const repair = repairs.find((name) => name === action)
  if (repair !== undefined) {
    warnOfUnknownOptions(`chaos('${repair}')`, options, [])
    return void (await repairNodes(nodes, repair, [String(target).trim()]))
  }
  const kind = kindOf(action)
  warnOfUnknownOptions(`chaos('${kind}')`, options, [...optionsOfFault(kind), 'for'])
  const words = faultTable[kind].scope === 'link' ? String(target).split(',') : [String(target)]
  await runFault(nodes, {
    kind,
    words: words.map((word) => word.trim()),
    parameters: parseFaultOptions(kind, options, 'object'),
    hold: options.for === undefined ? undefined : { ms: parseTimeLimit('"for"', options.for), signal },
  })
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

const clientFaultOptions = 'node delay jitter bandwidth error clientId api topic group share for seed'.split(' ')

/** Injects a client fault into the running nodes of the target. Throws Failure if an argument is invalid. */
export async function faultClients(
  testNodes: TestNodes,
  effect: string,
  options: ClientFaultOptions & { node?: string },
): Promise<void> {
  const unknown = Object.keys(options).find((name) => !clientFaultOptions.includes(name))
  if (unknown !== undefined)
    throw usageFailure(`clientFault() has no option "${unknown}".`, `Its options are ${clientFaultOptions.join(', ')}.`)
  const fault = parseClientFault(effect, options)
  const nodes = faultNodes(testNodes, warn)
  const ids =
    options.node === undefined
      ? testNodes.running.keys()
      : await selectNodes(nodes, [String(options.node)], 'brokerFault')
  const injections = [...ids].map((node) => ({ scope: 'node', node, fault }) as const)
  await injectAll(nodes, injections)
}
