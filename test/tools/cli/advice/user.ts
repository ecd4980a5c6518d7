/** A user who copies the commands that messages suggest. */
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { Test } from 'tap'
import { runChild, stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

/** `env` selects the default cluster, on which advice about another cluster must never run. */
export async function userWith(t: Test, env: Readonly<Record<string, string>>) {
  const cwd = await realpath(await temporaryFolder())
  t.teardown(() => removeFolder(cwd))
  /** Runs a command line, which a shell splits into words. */
  const run = async (line: string, { input = '', folder = '.' } = {}) => {
    const words = stdoutOf(line, await runChild('/bin/sh', ['-c', `printf '%s\\n' ${line}`]))
    const variables = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: '', SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), ...env }
    const result = await runCommand(words.split('\n').slice(0, -1), { cwd: join(cwd, folder), input, env: variables })
    return { ...result, text: result.stdout + result.stderr }
  }
  const output = async (line: string, input = '') => stdoutOf(line, await run(line, { input }))
  /** Runs the suggested command that starts with these words. `more` holds the arguments that the user must add. */
  const follow = async (message: string, start: string, more = ''): Promise<void> => {
    const line = new RegExp(`samsa (${start}[^"\\n]*)`).exec(message)?.[1]
    if (line === undefined) throw new Error(`"samsa ${start}" is not suggested in: ${message}`)
    await output(`${line} ${more}`)
  }
  return { cwd, run, output, follow }
}
