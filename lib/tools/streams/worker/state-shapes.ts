/**
 * Describes which operators created a program's state. The description is committed with the offsets, so that the next
 * run can check whether the state is compatible, and `samsa stream state` can decode it without the program.
 */
import { duration } from '../../../common/quantities.ts'
import type { Timestamp } from '../../../common/ids.ts'
import type { AggregationKind, Step, WindowKind } from '../core/graph.ts'
import type { Plan } from '../core/types.ts'
import { ProgramError } from '../core/failures.ts'

/** The operator that owns a store, and the parameters that determine the store's format. */
export type StateShape = Pick<Step, 'signature'> &
  (
    | { readonly by: 'table'; readonly topic: string }
    | { readonly by: AggregationKind; readonly windows?: WindowKind }
    | { readonly by: 'join'; readonly withinMs: number }
    | { readonly by: 'every' }
  )

/** State shapes keyed by store name. */
export type StateShapes = Readonly<Record<string, StateShape>>

/** Returns the shapes of all stores of a program. */
export function collectShapes({ parts }: Plan): StateShapes {
  const steps = parts.flatMap(({ graph }) => graph)
  return Object.fromEntries(
    steps.flatMap((step) => {
      const [shape, { name, signature }] = [shapeOf(step), step]
      return shape === undefined ? [] : [[name, signature === undefined ? shape : { ...shape, signature }]]
    }),
  )
}

function shapeOf(step: Step): StateShape | undefined {
  switch (step.kind) {
    case 'table':
      return { by: 'table', topic: step.topic }
    case 'aggregate':
      return { by: step.operator }
    case 'stateful':
      return { by: 'aggregate' }
    case 'window':
      return { by: step.operator, windows: step.windows }
    case 'joinWithin':
      return { by: 'join', withinMs: step.withinMs }
    case 'every':
      return { by: 'every' }
    default:
      return undefined
  }
}

/** The state shapes that a program had when it started. */
export interface StartedWith {
  /**
   * The start time. The most recent start time takes precedence, because idle partitions keep the metadata of earlier
   * runs.
   */
  readonly at: Timestamp
  readonly shapes: StateShapes
  /** The ids of the topics that the state belongs to. */
  readonly topicIds?: Readonly<Record<string, string | undefined>> | undefined
}

/** Returns the description of the program's most recent run, or undefined if it is unknown. */
export function lastRun(committed: readonly { readonly state: StartedWith | undefined }[]): StartedWith | undefined {
  const all = committed.flatMap(({ state }) => state ?? [])
  return all.reduce<StartedWith | undefined>((last, run) => (run.at >= (last?.at ?? 0) ? run : last), undefined)
}

/**
 * Returns messages that explain what happens to the state of operators that have changed since the last run.
 *
 * @throws {ProgramError} If existing state is incompatible with its operator.
 */
export function compareShapes(plan: Plan, before: StateShapes): readonly string[] {
  const now = collectShapes(plan)
  const messages: string[] = []
  for (const [name, shape] of Object.entries(now)) {
    const last = before[name]
    const needsAllInput = plan.parts.some(({ graph }) =>
      graph.some((step) => step.kind === 'stateful' && step.name === name),
    )
    if (needsAllInput && last?.signature !== shape.signature)
      throw new ProgramError(
        `The query of "${plan.program}" has changed, so its table must be computed again from all rows. Restore the query, or start over with "samsa stream reset".`,
      )
    if (last === undefined) {
      if (shape.by !== 'table')
        messages.push(`State "${name}" is new. It starts empty and includes only records processed from now on.`)
    } else if (last.signature !== shape.signature)
      throw new ProgramError(
        `State "${name}" was created by a query with other keys or aggregates. Restore the query, or start over with "samsa stream reset".`,
      )
    else if (last.by === 'table' && shape.by === 'table' && last.topic !== shape.topic)
      throw new ProgramError(
        `Table "${name}" was read from topic "${last.topic}", and would now be read from "${shape.topic}". To change "repartition", start over with "samsa stream reset".`,
      )
    else if (layoutOf(last) !== layoutOf(shape))
      throw new ProgramError(
        `State "${name}" was created by ${describeShape(last)} and is incompatible with ${describeShape(shape)}. Rename the operator, or start over with "samsa stream reset".`,
      )
    else if (last.by !== shape.by)
      messages.push(`State "${name}" is kept: ${shape.by} continues from the values that ${last.by} stored.`)
  }
  const unused = Object.entries(before).flatMap(([name, { by }]) => (name in now || by === 'table' ? [] : `"${name}"`))
  if (unused.length > 0)
    messages.push(
      `No longer used: ${unused.join(', ')}. The state is kept, and is reused if an operator with the same name is added again.`,
    )
  return messages
}

/** Describes a shape in a message. */
function describeShape(shape: StateShape): string {
  if (shape.by === 'join') return `a join within ${duration(shape.withinMs)}`
  if (shape.by === 'table' || shape.by === 'every' || shape.windows === undefined) return shape.by
  const { windows } = shape
  if ('gapMs' in windows) return `${shape.by} in sessions`
  const { sizeMs, everyMs, offsetMs, zone } = windows
  const others = [
    ...(everyMs === sizeMs ? [] : [`every ${duration(everyMs)}`]),
    ...(offsetMs === undefined ? [] : [`offset by ${duration(offsetMs)}`]),
    ...(zone === undefined ? [] : [`in ${zone}`]),
  ]
  return [`${shape.by} in windows of ${duration(sizeMs)}`, ...others].join(' ')
}

/** Returns a string that is equal for two shapes exactly when their stored formats are compatible. */
function layoutOf(shape: StateShape): string {
  if (shape.by === 'count' || shape.by === 'aggregate') {
    const { windows } = shape
    return windows === undefined ? 'rows' : 'gapMs' in windows ? 'sessions' : `windows ${JSON.stringify(windows)}`
  }
  return JSON.stringify(shape)
}
