/** The root command `samsa`, and the programs that declare only one of its frequent commands. */
import { version } from '../../common/version.ts'
import { visible } from '../common/visible-text.ts'
import { type CliCommand, SamsaCommand } from './shared/base-command.ts'

const frequent = new Map<string | undefined, () => Promise<(program: CliCommand) => void>>([
  ['up', async () => (await import('./up/command.ts')).addUp],
  ['down', async () => (await import('./down/command.ts')).addDown],
  ['status', async () => (await import('./status/command.ts')).addStatus],
  ['topic', async () => (await import('./topic/command.ts')).addTopic],
  ['produce', async () => (await import('./produce/command.ts')).addProduce],
  ['consume', async () => (await import('./consume/command.ts')).addConsume],
  ['group', async () => (await import('./group/command.ts')).addGroup],
])

/** Creates the root command without any commands. */
export function rootCommand(): SamsaCommand {
  return new SamsaCommand('samsa')
    .description('A Kafka-compatible, replicated log. Most commands work with any Kafka cluster.')
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show help')
    .configureOutput({ outputError: (text, write) => write(visible(text.replace(/^error: /, 'samsa: '))) })
    .showHelpAfterError('  Run with --help for usage.')
    .exitOverride()
}

/** Returns a program with only this command, if it is a frequent one. Declaring all commands takes a tenth of a run. */
export async function programWithOnly(name: string | undefined): Promise<SamsaCommand | undefined> {
  const add = await frequent.get(name)?.()
  if (add === undefined) return undefined
  const program = rootCommand()
  add(program.declared)
  return program
}
