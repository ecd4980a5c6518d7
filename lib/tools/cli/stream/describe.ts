/** `samsa stream describe` */
import type { StreamDescribeFlags } from './flags.ts'
import type { Graph, Step } from '../../streams/core/graph.ts'
import type { Plan } from '../../streams/core/types.ts'
import { planOf } from '../../streams/plan.ts'
import { exit } from '../../common/failure.ts'
import { print, printJson } from '../shared/output.ts'
import { loadPrograms } from './load-program.ts'
import { programFailure } from './program-failure.ts'

/** Prints the sub-topologies of a stream application. It does not connect to a cluster. */
export async function streamDescribe(file: string, flags: StreamDescribeFlags): Promise<number> {
  const { graphs } = await loadPrograms(file, flags.only)
  for (const [index, graph] of graphs.entries()) {
    if (graphs.length > 1 && flags.json !== true) print(`${index > 0 ? '\n' : ''}${graph.name}:`)
    describeProgram(graph, flags)
  }
  return exit.ok
}

function describeProgram(graph: Graph, flags: StreamDescribeFlags): void {
  const { parts } = localPlan(graph)
  const described = parts.map((part) => ({
    reads: part.inputs.map(({ topic }) => topic),
    steps: part.graph.flatMap((step) => stepText(step) ?? []),
    state: part.stores.map(({ name, changelog }) => ({ name, topic: changelog })),
    writes: [
      ...part.graph.flatMap((step) => (step.kind === 'to' ? step.topic : [])),
      ...parts.flatMap(({ inputs }) =>
        inputs.flatMap(({ kind, step, topic }) => (kind === 'repartition' && part.graph.includes(step) ? topic : [])),
      ),
    ],
  }))
  if (flags.json === true) {
    printJson({ program: graph.name, parts: described })
    return
  }
  for (const [index, { reads, steps, state, writes }] of described.entries()) {
    if (index > 0) print('')
    print(`reads   ${reads.join(', ')}`)
    if (steps.length > 0) print(`steps   ${steps.join(', ')}`)
    for (const { name, topic } of state) print(`state   ${name}, kept in ${topic}`)
    if (writes.length > 0) print(`writes  ${writes.join(', ')}`)
  }
}

/** Describes an operator. Returns undefined for sources and sinks, which are listed as topics. */
function stepText(step: Step): string | undefined {
  const { kind, name } = step
  switch (kind) {
    case 'process':
      return step.label
    case 'stateful':
      return `maintain ${name}`
    case 'stream':
    case 'table':
    case 'to':
      return undefined
    case 'keyBy':
    case 'aggregate':
    case 'window':
    case 'joinWithin':
    case 'every':
      return `${kind === 'joinWithin' ? 'join' : kind} ${name}`
    default:
      return kind
  }
}

/** Plans the application as if every topic had one partition. Throws Failure. */
function localPlan(graph: Graph): Plan {
  try {
    return planOf(graph, () => 1)
  } catch (error) {
    throw programFailure(error, graph.name)
  }
}
