/** Runs the user's shell commands, and sends the requests of `--send`. */
import { sendHttp } from '../../client/http/send.ts'
import type { HttpError } from '../../client/http/types.ts'
import { exec, type ExecException } from 'node:child_process'
import { messageOf } from '../../common/errors.ts'
import { guarded } from '../../platform/user-command.ts'
import type { SendRequest } from '../chaos/application/request-feeder.ts'
import type { StateCommand } from '../chaos/application/state-watch.ts'
import { parseDocument } from '../chaos/core/application/json-fields.ts'
import { idPlaceholder, type MadeRecord } from '../chaos/core/application/sample.ts'
import { exit, Failure } from '../common/failure.ts'

const timeoutsMs = {
  '--result': 10_000,
  '--state': 30_000,
  '--check': 30_000,
  '--send': 15_000,
  '--reset': 120_000,
} as const

type CommandOption = keyof typeof timeoutsMs

/** The lowest exit code with which a shell reports that a command could not run, or was killed. */
const notRun = 126

const linesOf = (text: string): readonly string[] => text.split(/\r?\n/).flatMap((line) => line.trim() || [])
const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString()

/**
 * Runs the command of an option, and returns the lines that it printed. For `--check`, it returns no lines if the
 * command succeeds, and at least one if it rejects the state. Throws Failure.
 */
export function runShellCommand(
  option: CommandOption,
  command: string,
  env: NodeJS.ProcessEnv,
  input = '',
): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    const onExit = (error: ExecException | null, stdout: string, stderr: string): void => {
      if (error === null) return resolve(option === '--check' ? [] : linesOf(stdout))
      if (option === '--check' && error.killed !== true && (error.code ?? notRun) < notRun)
        return resolve(linesOf(`${stdout}\n${stderr}`.trim() || `The command exited with code ${error.code}.`))
      const outcome = error.killed === true ? `did not finish within ${timeoutsMs[option] / 1000} s` : 'failed'
      const advice = stderr.trim() || error.message
      reject(new Failure(exit.failed, `the ${option} command ${outcome}: ${command}`, { advice, cause: error }))
    }
    const child = guarded(() => exec(command, { env, maxBuffer: 1 << 30, timeout: timeoutsMs[option] }, onExit))
    // A command does not have to read its input.
    child.stdin?.on('error', () => undefined).end(input)
  })
}

/** Returns the command of `--state` or `--check`, if there is one. */
export function stateCommand(
  { state, check }: { readonly state?: string | undefined; readonly check?: string | undefined },
  env: NodeJS.ProcessEnv,
): StateCommand | undefined {
  if (state !== undefined)
    return { option: '--state', read: async () => (await runShellCommand('--state', state, env)).toSorted() }
  if (check === undefined) return undefined
  const asLines = (records: readonly MadeRecord[]): string => records.map(({ value }) => `${textOf(value)}\n`).join('')
  return { option: '--check', read: (input) => runShellCommand('--check', check, env, asLines(input())) }
}

/** Returns whether the value of `--send` is a URL rather than a command. */
export function isUrl(target: string): boolean {
  return /^https?:\/\//i.test(target)
}

/** Returns a function that sends a record to the URL or the command of `--send`. */
export function requestSender(target: string, env: NodeJS.ProcessEnv): SendRequest {
  if (isUrl(target)) return (record) => post(target, record)
  return async ({ id, key, value }) => {
    const variables = { ...env, SAMSA_ID: id, SAMSA_KEY: textOf(key), SAMSA_VALUE: textOf(value) }
    await runShellCommand('--send', target, variables, `${textOf(value)}\n`).catch((cause: unknown) => {
      throw new Error(cause instanceof Failure ? cause.advice?.slice(-300) : messageOf(cause), { cause })
    })
  }
}

async function post(url: string, { id, value, headers: recordHeaders }: MadeRecord): Promise<void> {
  const headers = new Headers({ 'content-type': parseDocument(textOf(value)) ? 'application/json' : 'text/plain' })
  for (const header of recordHeaders) headers.set(header.key, textOf(header.value))
  const { status, text } = await sendHttp(url.replaceAll(idPlaceholder, encodeURIComponent(id)), {
    method: 'POST',
    headers: Object.fromEntries(headers),
    body: Buffer.from(value ?? []),
    // A redirect can lead to a sign-in form, whose status 200 would look as if the record had been accepted.
    redirects: 'return',
    timeoutMs: timeoutsMs['--send'],
  }).catch((error: HttpError) => {
    // The status counts even if the application is killed before the end of the body.
    if (error.status === undefined) throw error
    return { status: error.status, text: '' }
  })
  if (status >= 300) throw new Error(`HTTP ${status} ${linesOf(text).join(' ').slice(0, 200)}`.trim())
}
