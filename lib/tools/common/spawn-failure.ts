/** Explains why a user's command could not be started. */
import { exit, Failure, systemCode } from './failure.ts'

/** The exit codes that shells use for commands that cannot be started. */
const notFound = 127
const notExecutable = 126

/** Creates the failure for a program that could not be started. */
export function spawnFailure(program: string, error: Error): Failure {
  const code = systemCode(error)
  if (code === 'ENOENT')
    return new Failure(notFound, `command "${program}" was not found.`, {
      cause: error,
      ...(program.includes(' ') ? { advice: `Remove the quotes: samsa exec -- ${program}` } : {}),
    })
  if (code === 'EACCES') return new Failure(notExecutable, `"${program}" is not executable.`, { cause: error })
  return new Failure(exit.failed, `cannot run "${program}": ${error.message}`, { cause: error })
}
