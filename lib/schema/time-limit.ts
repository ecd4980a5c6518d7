/**
 * Limits the time of a JSON Schema validation, whose regular expressions can backtrack catastrophically. It protects
 * clients and tools, which have no sandbox.
 */
import { createContext, Script } from 'node:vm'

/**
 * The time limits of the two attempts. They measure elapsed time, so a second attempt avoids failures that are caused
 * only by a busy machine.
 */
const attemptsMs = [100, 400] as const
/** The total time after which work is abandoned. */
export const timeLimitMs = attemptsMs[0] + attemptsMs[1]

let runner: { readonly script: Script; readonly context: { work?: (() => unknown) | undefined } } | undefined

/** Runs `work`, which must be repeatable. Returns undefined if it exceeds the time limit. */
export function withinTimeLimit<Result>(work: () => Result): Result | undefined {
  // The script's source is a constant. A script is used only because V8 can interrupt it, even inside a regular
  // expression.
  const { script, context } = (runner ??= { script: new Script('work()'), context: createContext({}) })
  context.work = work
  try {
    for (const timeout of attemptsMs) {
      try {
        return script.runInContext(context, { timeout }) as Result
      } catch (error) {
        if ((error as { readonly code?: unknown }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
      }
    }
    return undefined
  } finally {
    context.work = undefined
  }
}
