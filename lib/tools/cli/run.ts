/** Runs a command line, and turns errors into messages and exit codes. */
import { exit, failureOf, usageFailure } from '../common/failure.ts'
import { handleOutputErrors } from './shared/closed-output.ts'
import { reportFailure } from './shared/output.ts'
import { finishJson, recordFailure, setOutputKind, setResultKeys } from './shared/json-result.ts'

/** Runs a command line, and returns its exit code. Never throws. */
export async function runCommandLine(words: readonly string[]): Promise<number> {
  if (isNodeStart(words)) ignoreOutputErrors()
  else handleOutputErrors()
  // The client's timers do not keep the process alive.
  const alive = setInterval(() => undefined, 60_000)
  // The parsed flags replace this guess, which is needed only for a usage error.
  if (words.find((word) => word === '--json' || word === '--') === '--json') setOutputKind('document')
  try {
    return await run(words)
  } catch (error) {
    if (isCommanderError(error)) {
      if (error.exitCode === 0) return exit.ok
      recordFailure(usageFailure(error.message.replace(/^error: /, '')))
      return exit.usage
    }
    const failure = failureOf(error)
    reportFailure(failure, { verbose: words.includes('--verbose') })
    return failure.exitCode
  } finally {
    finishJson()
    clearInterval(alive)
  }
}

async function run(words: readonly string[]): Promise<number> {
  // A caller that runs commands inside its own process must not be replaced.
  if (isNodeStart(process.argv.slice(2))) (await import('./node/runtime-settings.ts')).restartWithNodeSettings()
  const [, , flag, config, background, votersFlag, initialVoters] = words
  // Fast path for the command line that "samsa up" uses: skipping Commander makes the node start faster.
  if (isNodeStart(words) && flag === '--config' && config !== undefined && background === '--background') {
    const { nodeStart } = await import('./node/start.ts')
    await nodeStart({
      config,
      background: true,
      ...(votersFlag === '--initial-voters' && initialVoters !== undefined ? { initialVoters } : {}),
    })
    return exit.ok
  }
  if (words[0] === '--sandbox') {
    await (await import('./sandbox.ts')).serveSandbox(words[1])
    return exit.ok
  }
  const owner = Number(process.env['SAMSA_OWNER_PID'])
  // The variable must not reach the processes that this command starts, which have their own lifetimes.
  delete process.env['SAMSA_OWNER_PID']
  if (owner > 0) (await import('./exec/owner-watch.ts')).exitWithOwner(owner)
  const [{ programWithOnly }, { asksForAllCommands, normalizeArguments }, { separateCommand }] = await Promise.all([
    import('./root-command.ts'),
    import('./shared/aliases.ts'),
    import('./exec/command.ts'),
  ])
  const program =
    (await programWithOnly(words[0])) ?? (await import('./program.ts')).makeProgram(asksForAllCommands(words))
  const normalized = normalizeArguments(program, words)
  if (words.includes('--json')) setResultKeys((await import('./shared/result-keys.ts')).resultKeysOf(normalized))
  await program.parseAsync(separateCommand(program, normalized), { from: 'user' })
  return Number(process.exitCode ?? exit.ok)
}

/** Whether Commander has printed help or a usage error. Checks the error code, to avoid importing Commander here. */
function isCommanderError(error: unknown): error is Error & { readonly exitCode: number } {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('commander.') && 'exitCode' in error
}

function isNodeStart([first, second]: readonly string[]): boolean {
  return first === 'node' && second === 'start'
}

/** Keeps a node running if its log cannot be written, for example because the disk is full or the pipe is closed. */
function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined)
}
