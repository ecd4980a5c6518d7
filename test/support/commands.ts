/**
 * Runs `samsa` commands in reusable processes that keep the program loaded, which saves most of the CPU time. Use it to
 * test results and output. To test the behaviour of the process itself, use `samsa` from node-process.ts.
 */
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { makeProgram } from '../../lib/tools/cli/program.ts'
import { type Child, startChild, stdoutOf } from './children.ts'
import { checkFlushed, type CommandTrace, traceNode } from './durability/command-trace.ts'
import { samsa } from './node-process.ts'

/** A command for the command server to run. */
export interface CommandRequest {
  readonly args: readonly string[]
  readonly input: string
  readonly cwd: string
  readonly env: Readonly<NodeJS.ProcessEnv>
}

/** The exit code and output of a command. */
export interface CommandResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

type Server = Child & { readonly trace: CommandTrace }

const idle: Server[] = []
const { commands } = makeProgram()
/** Contains a folder for each command that has run in a dedicated process since the tests were built. */
const known = resolve('dist-test/known-commands')

/** The name of a command, such as "topic create". */
function nameOf([first = '', second = '']: readonly string[]): string {
  const group = commands.find((command) => command.name() === first)
  return group?.commands.some((command) => command.name() === second) === true ? `${first} ${second}` : first
}

async function startServer(): Promise<Server> {
  const trace = traceNode([resolve('dist-test/support/command-server.fixture.js')])
  const server = await startChild(...trace.command, {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  server.process.unref()
  return { ...server, trace }
}

/**
 * Runs a command, possibly concurrently with others. The first use of each command in a test run gets a dedicated
 * process, which verifies that the command exits.
 */
export async function runCommand(
  args: readonly string[],
  options: { readonly input?: string; readonly cwd?: string; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<CommandResult> {
  const isFirst = mkdirSync(join(known, nameOf(args)), { recursive: true }) !== undefined
  if (isFirst) return samsa(args, options)
  const server = idle.pop() ?? (await startServer())
  const request: CommandRequest = {
    args,
    input: options.input ?? '',
    cwd: options.cwd ?? process.cwd(),
    env: { ...process.env, NO_COLOR: '1', ...options.env },
  }
  server.process.channel?.ref()
  const result = await new Promise<CommandResult>((done, failed) => {
    const onExit = (): void => failed(new Error(`samsa ${args.join(' ')} ended its process`))
    server.process.once('exit', onExit)
    server.process.once('message', (message) => {
      server.process.off('exit', onExit)
      done(message as CommandResult)
    })
    server.process.send(request)
  })
  server.process.channel?.unref()
  checkFlushed(server.trace, args, result.code, request.cwd)
  idle.push(server)
  return result
}

/** Returns functions that run a command line with these options. `output` throws if the command fails. */
export function commandsWith(options: () => Parameters<typeof runCommand>[1], execute = runCommand) {
  const run = (command: string, input = '') => execute(command.split(' '), { ...options(), input })
  return { run, output: async (command: string, input = '') => stdoutOf(command, await run(command, input)) }
}

/**
 * Runs a command that must time out, and doubles its timeout until its error names the cause. On a slow machine, a
 * short timeout can expire before the command has learned the cause.
 */
export async function untilCauseIsNamed<Result extends { readonly stderr: string }>(
  cause: RegExp,
  run: (seconds: number) => Promise<Result>,
): Promise<Result> {
  for (let seconds = 1; ; seconds *= 2) {
    const result = await run(seconds)
    if (cause.test(result.stderr)) return result
    if (seconds > 30) throw new Error(`the error does not match ${cause}: ${result.stderr}`)
  }
}
