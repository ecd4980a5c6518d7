/** Runs the shell commands of `--result` and `--reset`. */
import { exec } from 'node:child_process'
import { promisify } from 'node:util'
import { exit, Failure } from '../../common/failure.ts'

const timeoutsMs = { '--result': 10_000, '--reset': 120_000 } as const

/** Runs the command of an option, and returns the lines that it printed. Throws Failure. */
export async function runShellCommand(
  option: keyof typeof timeoutsMs,
  command: string,
  env: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  try {
    const { stdout } = await promisify(exec)(command, { env, maxBuffer: 1 << 30, timeout: timeoutsMs[option] })
    return stdout.split(/\r?\n/).flatMap((line) => (line.trim() === '' ? [] : [line.trim()]))
  } catch (error) {
    const { stderr = '', killed, message } = error as Error & { readonly stderr?: string; readonly killed?: boolean }
    const outcome = killed === true ? `did not finish within ${timeoutsMs[option] / 1000} s` : 'failed'
    throw new Failure(exit.failed, `the ${option} command ${outcome}: ${command}`, {
      advice: stderr.trim() === '' ? message : stderr.trim(),
      cause: error,
    })
  }
}
