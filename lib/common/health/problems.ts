/** Derives the problems of a cluster from its observations. */
import { describeFault, faultText } from '../fault-text.ts'
import { countProblems, type PartitionProblems, problemsOf } from '../partition-problems.ts'
import { plural } from '../quantities.ts'
import type { HealthFacts, NodeFacts, PartitionFacts } from './facts.ts'
import { nodeConditions } from './node-conditions.ts'
import type { Problem } from './problem.ts'
import { slowProblems } from './slow-problems.ts'

const conditionKinds = Object.keys(nodeConditions) as readonly (keyof typeof nodeConditions)[]

/** Returns the problems. Causes come before their effects on partitions. */
export function healthProblems(facts: HealthFacts): readonly Problem[] {
  const conditions = conditionKinds.flatMap((kind) =>
    facts.nodes.flatMap((node) => {
      const text = nodeConditions[kind].find(node, facts)
      return text === false ? [] : { kind, nodes: [node.id], ...text }
    }),
  )
  const explained = conditions.flatMap(({ kind, nodes }) => (nodeConditions[kind].explainsSymptoms ? nodes : []))
  const others = facts.nodes.filter(({ id }) => !explained.includes(id))
  const slow = slowProblems(others)
  return [
    ...controllerProblems(facts),
    ...conditions,
    ...others.flatMap((node) => symptomOf(node, slow, facts) ?? []),
    ...slow,
    ...facts.nodes.flatMap(injectedFaults),
    ...partitionProblems(facts),
  ]
}

/** Formats the warning for a cluster without an active controller. */
export function noControllerText(reason: string): string {
  return `There is no active controller: ${reason}.`
}

function problem(kind: Problem['kind'], nodes: Problem['nodes'], summary: string, detail: string): Problem {
  return { kind, nodes, summary, message: `${summary}: ${detail.replace(/\.$/, '')}.`, command: null }
}

function controllerProblems({ controller }: HealthFacts): readonly Problem[] {
  if (controller.kind === 'active') return []
  if (controller.kind === 'none')
    return [problem('noController', [], 'There is no active controller', controller.reason)]
  return [problem('unobserved', [], 'The state of the quorum is unknown', controller.reason)]
}

/** Returns the trouble of a node that no condition explains. */
function symptomOf(node: NodeFacts, slow: readonly Problem[], { controller }: HealthFacts): Problem | undefined {
  const { id, fenced, isFollowing, contact, gap } = node
  if (fenced === true && controller.kind !== 'none')
    return problem(
      'fenced',
      [id],
      `Node ${id} is fenced`,
      'it is running, but has no session with the active controller',
    )
  if (isFollowing === false && !slow.some(({ nodes }) => nodes.includes(id)))
    return problem('unresponsive', [id], `Node ${id} is behind`, 'it has not caught up with the metadata log')
  const reason = contact === 'notAsked' && isFollowing === null ? 'only an active controller can observe it' : gap
  return reason === null ? undefined : problem('unobserved', [id], `The state of node ${id} is unknown`, reason)
}

function injectedFaults({ id, faults }: NodeFacts): readonly Problem[] {
  const active = faults?.filter((fault) => fault.kind !== 'skew' || fault.skewMs !== 0) ?? []
  if (active.length === 0) return []
  const summary = `Node ${id} has a fault: ${faultText(active)}`
  const message = `Node ${id} has faults injected by "samsa chaos": ${active.map(describeFault).join('; ')}.`
  return [{ kind: 'injectedFault', nodes: [id], summary, message, command: 'samsa chaos heal' }]
}

function partitionProblems({ controller, partitions }: HealthFacts): readonly Problem[] {
  // Without a controller, the metadata does not follow failures, so its counts would be too low.
  if (controller.kind === 'none') return []
  if (partitions === null)
    return [problem('unobserved', [], 'The state of the partitions is unknown', 'no broker has described them')]
  const counts = countProblems(partitions)
  const states = [
    ['offline', 'offline'],
    ['underMinIsr', 'below "min.insync.replicas"'],
    ['underReplicated', 'under-replicated'],
  ] as const
  return states.flatMap(([kind, state]) => {
    const count = counts[kind]
    const phrase = `${plural(count, 'partition is', 'partitions are')} ${state}`
    const summary = kind === 'offline' ? plural(count, 'partition has no leader', 'partitions have no leader') : phrase
    if (count === 0) return []
    const named = kind === 'underReplicated' ? {} : { partitions: examplesOf(kind, partitions) }
    return { kind, nodes: [], summary, message: `${phrase}.`, command: null, ...named }
  })
}

const maxExamples = 10

function examplesOf(
  kind: keyof PartitionProblems,
  partitions: readonly PartitionFacts[],
): NonNullable<Problem['partitions']> {
  return partitions
    .filter((facts) => problemsOf(facts, facts.minInsyncReplicas)[kind])
    .flatMap(({ topic, partition }) => (partition === undefined ? [] : { topic, partition }))
    .sort(
      (a, b) =>
        Number(a.topic.startsWith('_')) - Number(b.topic.startsWith('_')) ||
        a.topic.localeCompare(b.topic, 'en') ||
        a.partition - b.partition,
    )
    .slice(0, maxExamples)
}
