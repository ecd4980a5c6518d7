/** Bounds the time of synchronous work on users' schemas, whose regular expressions can backtrack for years. */
import { createContext, Script } from 'node:vm'

/**
 * The limits of the two attempts. They measure elapsed time, so the second attempt prevents a failure that is only due
 * to a busy machine.
 */
const attemptsMs = [100, 400] as const
/** The total time after which work is abandoned. */
export const timeLimitMs = attemptsMs[0] + attemptsMs[1]

let runner: { readonly script: Script; readonly context: { work?: (() => unknown) | undefined } } | undefined

/** Runs `work`, which must be repeatable. Returns undefined if it exceeds the time limit. */
export function withinTimeLimit<Result>(work: () => Result): Result | undefined {
  // The script is this constant. It exists only because V8 can interrupt a script, even inside a regular expression.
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
