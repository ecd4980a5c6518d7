/** The base class of all commands. It adds shared options, examples, and a handler that is imported on demand. */
import { existsSync } from 'node:fs'
import type { InferArgument, InferOptions, Option as TypedOption } from '@commander-js/extra-typings'
import { Command, type CommandOptions, Option as PlainOption } from 'commander'
import { exit, exitCodeHelp } from '../../common/failure.ts'
import { CliHelp, paragraph } from './help.ts'
import { defaultDir, newClusterDir, statePath } from '../../local-cluster/cluster-files.ts'
import { kafkaTimingOption } from '../../local-cluster/kafka-timing.ts'
import { racksOption } from '../../local-cluster/racks.ts'
import { configEntry } from './config-units.ts'
import { advertiseOption, hostOption } from './address-flags.ts'
import { integer } from '../../common/values.ts'
import { seconds } from './parsers.ts'
import type { ComputedFlags } from '../target/resolve.ts'
import { setClosedOutputRule } from './closed-output.ts'
import { closedOutputRule, effectOnCluster, effects, outputKind } from './effects.ts'
import { setOutputKind } from './json-result.ts'

/** A command builder. Each call extends the types of the arguments and flags that the handler receives. */
export interface CliCommand<Args extends readonly unknown[] = [], Flags = object> {
  /** The underlying Commander command, for inspecting the declared options and subcommands. */
  readonly built: Command
  /** Adds a subcommand. */
  command(name: string, options?: CommandOptions): CliCommand
  summary(text: string): this
  description(text: string): this
  allowUnknownOption(): this
  /** Lists the following options under this heading in the help. */
  optionsGroup(heading: string): this
  /** Lists the following subcommands under this heading in the help. */
  commandsGroup(heading: string): this
  helpOption(flags: false): this
  argument<Usage extends string, Default extends string | undefined = undefined>(
    usage: Usage,
    help?: string,
    value?: Default,
  ): CliCommand<[...Args, InferArgument<Usage, Default>], Flags>
  argument<Usage extends string, Value>(
    usage: Usage,
    help: string,
    parse: (text: string, previous: never) => Value,
  ): CliCommand<[...Args, InferArgument<Usage, undefined, Value>], Flags>
  option<Usage extends string, Default extends string | boolean | undefined = undefined>(
    usage: Usage,
    help: string,
    value?: Default,
  ): CliCommand<Args, InferOptions<Flags, Usage, Default, undefined, false>>
  option<Usage extends string, Value, Default extends Value | undefined = undefined>(
    usage: Usage,
    help: string,
    parse: (text: string, previous: never) => Value,
    value?: Default,
  ): CliCommand<Args, InferOptions<Flags, Usage, Default, Value, false>>
  requiredOption<Usage extends string, Value = undefined>(
    usage: Usage,
    help: string,
    parse?: (text: string, previous: never) => Value,
  ): CliCommand<Args, InferOptions<Flags, Usage, undefined, Value, true>>
  addOption<Usage extends string, Preset, Default, Value, Mandatory extends boolean, Choices>(
    option: TypedOption<Usage, Preset, Default, Value, Mandatory, Choices>,
  ): CliCommand<Args, InferOptions<Flags, Usage, Default, Value, Mandatory, Preset, Choices>>
  /** Adds the options for connecting to a cluster and for the output format. */
  clientOptions(timeout?: TimeoutOption): CliCommand<Args, Flags & ClientFlags>
  /** Adds `--dry-run`, which makes the command report its changes without applying them. */
  dryRunOption(help?: string): CliCommand<Args, Flags & { readonly dryRun?: true }>
  /** Adds `--dir` and the output options. Without `defaultValue`, the directory is searched for at run time. */
  dirOptions(defaultValue?: string): CliCommand<Args, Flags & DirFlags>
  /** Adds the options of a temporary cluster. `nodes` is the default number of nodes that the help shows. */
  temporaryOptions(nodes: number): CliCommand<Args, Flags & TemporaryFlags>
  /** Adds paragraphs below the help. */
  note(...paragraphs: readonly string[]): this
  /** Ends the help with examples and the exit codes. */
  examples(...lines: readonly string[]): this
  /**
   * Sets the function that runs the command, which may return an exit code. `load` imports the function on demand, to
   * keep `--help` fast. The function receives `first` (if given), the arguments, and the flags.
   */
  handler(load: () => Promise<(...args: [...Args, Flags]) => Promise<number | void>>): this
  handler<First>(
    load: () => Promise<(first: First, ...args: [...Args, Flags]) => Promise<number | void>>,
    first: First,
  ): this
}

/** The flags type of the command that the function `Declare` returns. */
export type FlagsOf<Declare extends (...args: never[]) => unknown> =
  ReturnType<Declare> extends CliCommand<infer _, infer Flags> ? Flags : never

/** Commander's option class with inferred types, for options with choices, implied values or hidden help. */
export const Option: typeof TypedOption = PlainOption

const defaultDirHelp = '(default: SAMSA_DIR, else the nearest .samsa)'

/** The arguments of `option` for `--profile`, which every command has that can use any cluster. */
export const profileOption = [
  '--profile <name>',
  'cluster saved with "samsa profile" (default: SAMSA_PROFILE)',
] as const

/** The help and the default of `--timeout`. */
interface TimeoutOption {
  readonly help: string
  readonly seconds: number
}

const clientOptions = (command: CliCommand, timeout: TimeoutOption = { help: 'how long to retry', seconds: 15 }) =>
  command
    .option('-b, --bootstrap <addresses>', 'HOST:PORT[,HOST:PORT]… (default: SAMSA_BOOTSTRAP, else see --dir)')
    .addOption(new Option('--bootstrap-server <addresses>').hideHelp())
    .option(
      '--command-config <file>',
      'Kafka client properties for TLS and authentication (default: SAMSA_COMMAND_CONFIG)',
    )
    .option(...profileOption)
    .option('--dir <path>', `directory of a local cluster ${defaultDirHelp}`)
    .option('--timeout <seconds>', timeout.help, seconds, timeout.seconds)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show the protocol error and the broker that sent it')

const dirOptions = (command: CliCommand, defaultValue?: string) =>
  command
    .option(
      '--dir <path>',
      `directory of the cluster${defaultValue === undefined ? ` ${defaultDirHelp}` : ''}`,
      defaultValue,
    )
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')

const temporaryOptions = (command: CliCommand, nodes: number) =>
  command
    .option('--nodes <count>', `number of nodes (default: ${nodes}, and at least one for each rack)`, integer(1, 99))
    .option(...racksOption)
    .option('--topics <file>', 'create these topics first, as "samsa topic apply FILE" does')
    .option('--set <key=value>', 'Kafka broker config to set on every node; can be repeated', configEntry)
    .option(...kafkaTimingOption)
    .option(...hostOption)
    .option(...advertiseOption)
    .option('--secure', 'enable TLS and authentication; the credentials are in KAFKA_SASL_USERNAME and other variables')
    .option('--timeout <seconds>', 'how long to wait until all nodes are ready', seconds, 60)

/** Flags of commands that start a temporary cluster. */
export type TemporaryFlags = FlagsOf<typeof temporaryOptions>

/** Flags of commands that talk to a cluster. */
export type ClientFlags = FlagsOf<typeof clientOptions> & ComputedFlags

/** Flags of commands that work on the directory of a cluster. */
export type DirFlags = FlagsOf<typeof dirOptions> & ComputedFlags

/** Implements `CliCommand`. Subcommands created with `command` are also instances of this class. */
export class SamsaCommand extends Command {
  override createCommand(name?: string): SamsaCommand {
    return new SamsaCommand(name)
  }

  clientOptions(timeout?: TimeoutOption): this {
    clientOptions(this.declared, timeout)
    return this
  }

  dryRunOption(help = 'only check and show what would change'): this {
    return this.option('--dry-run', help)
  }

  dirOptions(defaultValue?: string): this {
    dirOptions(this.declared, defaultValue)
    return this
  }

  temporaryOptions(nodes: number): this {
    temporaryOptions(this.declared, nodes)
    return this
  }

  get built(): Command {
    return this
  }

  /** This command as a typed builder. */
  get declared(): CliCommand {
    return this as unknown as CliCommand
  }

  override createHelp(): CliHelp {
    return new CliHelp()
  }

  note(...paragraphs: readonly string[]): this {
    return this.addHelpText('after', () => `\n${paragraphs.map(paragraph).join('\n')}`)
  }

  examples(...lines: readonly string[]): this {
    const heading = lines.length === 1 ? 'Example' : 'Examples'
    return this.addHelpText('after', `\n${heading}:\n${lines.map((line) => `  ${line}`).join('\n')}`).note(exitCodeHelp)
  }

  handler(load: () => Promise<(...args: never[]) => Promise<number | void>>, ...first: readonly unknown[]): this {
    return this.action(async (...args: unknown[]) => {
      const name = fullName(this)
      const flags = { ...this.opts<ClientFlags>(), ...this.#directoryFlags() }
      const invocation = { ...flags, operands: this.args }
      setClosedOutputRule(closedOutputRule(name, invocation))
      setOutputKind(outputKind(name, invocation), effects[name] === 'reads' ? 'query' : 'other')
      const run = (await load()) as (...args: readonly unknown[]) => Promise<number | undefined>
      const work = async (given: ClientFlags) => (await run(...first, ...args.slice(0, -2), given)) ?? exit.ok
      if (name.startsWith('chaos ') && effectOnCluster(name, invocation) === 'destroys')
        await (await import('../target/checks.ts')).rejectLocalFallback(flags)
      process.exitCode =
        this.#has('--profile') && !checkingOwnTarget.includes(name)
          ? await (
              await import('../target/checks.ts')
            ).withCheckedTarget(flags, effectOnCluster(name, invocation), work)
          : await work(flags)
    })
  }

  #has(flag: string): boolean {
    return this.options.some(({ long }) => long === flag)
  }

  #directoryFlags(): Partial<ComputedFlags> {
    if (!this.#has('--dir')) return {}
    const { dir } = this.opts<Partial<ComputedFlags>>()
    // A stream application also keeps its state in --dir, so that directory need not have a cluster.
    if (dir !== undefined && this.parent?.name() === 'stream') return { isDirNamed: existsSync(statePath(dir)) }
    if (dir !== undefined) return { isDirNamed: this.getOptionValueSource('dir') === 'cli' }
    // "down --wipe" never searches parent directories, so that it cannot delete another project's cluster.
    return { dir: this.getOptionValue('wipe') === true ? newClusterDir() : defaultDir() }
  }
}

/** The commands that call `withCheckedTarget` themselves, because they first add to or choose from their flags. */
const checkingOwnTarget = ['status', 'connect run', 'chaos run']

/** Returns the name of a command with the names of its parents, such as `topic delete`. */
export function fullName(command: Command): string {
  return command.parent === null ? '' : `${fullName(command.parent)} ${command.name()}`.trim()
}
