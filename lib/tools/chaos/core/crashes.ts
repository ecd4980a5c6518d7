/**
 * Finds the crashes of a node in its log file, which is also its standard error. Only the parent of a process learns
 * its exit status, and the command that has started a node is gone.
 */
import type { CrashEvent } from './events.ts'

/** The end of a node's process after a fatal error, an uncaught exception or an abort. */
export type Crash = Pick<CrashEvent, 'node' | 'reason' | 'isDiskFault'>

/** The errors that only an action from outside can cause, such as a scenario that deletes a directory. */
const diskFault =
  /was deleted, moved or replaced|is an older copy|\bE(?:IO|ROFS|ACCES|PERM)\b|Input\/output error|Read-only file system|Permission denied/

/** Describes a fatal error that a node has reported itself. */
export function fatalError(node: number, reason: string): Crash {
  return { node, reason, isDiskFault: diskFault.test(reason) }
}

/** Returns the crashes in a part of a log. A node that refuses to start has not crashed. */
export function crashesIn(node: number, log: string): readonly Crash[] {
  // The node's own entries are JSON, so each block of other lines is the output of Node.js or of the command.
  return log.split(/^\{".*\n/m).flatMap((block) => {
    const reported = /^samsa: (?:the node failed|this is a bug, please report it): (.*)/m.exec(block)?.[1]
    if (reported !== undefined) return fatalError(node, reported)
    const isAbort = /^(?:-+ Native stack trace|FATAL ERROR|# Fatal)/m.test(block)
    if (!isAbort && !/^Node\.js v\d/m.test(block)) return []
    const error = /^(?:\w*Error\b|FATAL ERROR|# Fatal).*/m.exec(block)?.[0]
    return { node, reason: error ?? (isAbort ? 'the process was aborted' : 'uncaught exception'), isDiskFault: false }
  })
}
