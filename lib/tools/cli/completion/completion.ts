/** `samsa completion`, and the hidden `samsa complete`, which its scripts call for suggestions. */
import type { Command, Option } from 'commander'
import { defaultRunKinds } from '../../chaos/core/schedule.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import { readState } from '../../local-cluster/cluster-state.ts'
import { usageFailure } from '../../common/failure.ts'
import { defaultDir } from '../../local-cluster/cluster-files.ts'
import { selectorWords } from '../../chaos/selectors.ts'
import { print } from '../shared/output.ts'
import { takesTopics } from '../shared/aliases.ts'
import { tryRequest } from '../shared/with-cluster.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import type { TargetFlags } from '../target/resolve.ts'
import { faultsIn } from '../../../common/fault-table.ts'
import { clientEffects } from '../../../common/client-faults.ts'
import { testedKinds } from '../../chaos/core/application/crash-points.ts'

const bash = `# bash completion for samsa
_samsa() {
  local IFS=$'\\n' line
  COMPREPLY=()
  for line in $(samsa complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null); do
    COMPREPLY+=("\${line%%$'\\t'*}")
  done
}
complete -o default -F _samsa samsa`

const zsh = `#compdef samsa
_samsa() {
  local -a found
  local line
  for line in "\${(@f)$(samsa complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    [[ -n $line ]] && found+=("\${\${line%%$'\\t'*}//:/\\\\:}:\${line#*$'\\t'}")
  done
  if (( \${#found} )); then _describe samsa found; else _files; fi
}
compdef _samsa samsa`

const fish = `# fish completion for samsa
function __samsa_complete
  set -l words (commandline -opc) (commandline -ct)
  samsa complete -- $words[2..-1] 2>/dev/null
end
complete -c samsa -a '(__samsa_complete)'`

const scripts: Readonly<Record<string, string>> = { bash, zsh, fish }

/** Prints the completion script for a shell. */
export async function completion(shell: string): Promise<void> {
  const script = Object.hasOwn(scripts, shell) ? scripts[shell] : undefined
  if (script === undefined) throw usageFailure(`"${shell}" is not supported.`, 'Use bash, zsh or fish.')
  print(script)
}

/** Prints suggestions for the last word, each with a tab and a description. */
export async function complete(program: Command, words: readonly string[]): Promise<void> {
  const last = words.at(-1) ?? ''
  const { command, path, given, pending } = parse(program, words.slice(0, -1))
  const suggestions =
    pending !== undefined
      ? await valuesOf(pending, last, words)
      : last.startsWith('-')
        ? optionsOf(ownerOfOptions(command))
        : [...commandsOf(command), ...(await argumentsOf(command, path, given, words))]
  for (const [word, description] of suggestions) if (word.startsWith(last)) print(`${word}\t${description}`)
}

type Suggestion = readonly [word: string, description: string]

const plain = (words: readonly string[]): readonly Suggestion[] => words.map((word) => [word, ''])

/** Finds the command and its arguments. `pending` is an option that expects a value. */
function parse(program: Command, words: readonly string[]) {
  let command = program
  const path: string[] = []
  const given: string[] = []
  let pending: Option | undefined
  for (const word of words) {
    if (pending !== undefined) pending = undefined
    else if (word.startsWith('-')) {
      command = ownerOfOptions(command)
      const option = command.options.find((candidate) => candidate.long === word || candidate.short === word)
      pending = option?.required === true ? option : undefined
    } else {
      const next = given.length === 0 ? command.commands.find((candidate) => candidate.name() === word) : undefined
      if (next === undefined) given.push(word)
      else {
        command = next
        path.push(word)
      }
    }
  }
  return { command, path, given, pending }
}

/** Returns the default subcommand if there is one, because it takes the options. Commander has no accessor for it. */
function ownerOfOptions(command: Command): Command {
  const name: unknown = Reflect.get(command, '_defaultCommandName')
  return command.commands.find((subcommand) => subcommand.name() === name) ?? command
}

function commandsOf(command: Command): Suggestion[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .map((subcommand) => [subcommand.name(), subcommand.summary() || subcommand.description()])
}

function optionsOf(command: Command): Suggestion[] {
  return command
    .createHelp()
    .visibleOptions(command)
    .map((option) => [option.long ?? option.short ?? '', option.description])
}

async function valuesOf(
  { argChoices, flags, long }: Option,
  last: string,
  words: readonly string[],
): Promise<readonly Suggestion[]> {
  if (argChoices !== undefined) return plain(argChoices)
  // No suggestions are returned, so that the shell completes file names.
  if (flags.endsWith('<file>')) return []
  if (long === '--topic' || long === '--topics') return topicNames(words)
  if (long === '--group' || long === '--groups') return groupNames(words)
  if (long === '--drain' || long === '--brokers') return nodeIds(words)
  return long === '--faults' ? faultWords(last, words) : []
}

async function argumentsOf(
  command: Command,
  path: readonly string[],
  given: readonly string[],
  words: readonly string[],
): Promise<readonly Suggestion[]> {
  const [first, second] = path
  if (first === 'chaos') return chaosArguments(command, given.length, words)
  const topics = takesTopics[path.join(' ')]
  if (topics === 'all' || (topics === 'first' && given.length === 0)) return topicNames(words)
  if (takesGroups(path, given.length)) return groupNames(words)
  if (takesNodes(path, given.length)) return nodeIds(words)
  if (first === 'completion' && given.length === 0) return plain(Object.keys(scripts))
  if (first !== 'config' || second === undefined) return []
  if (given.length === 0) return plain(['topic', 'group', 'broker', 'cluster'])
  if (given.length > 1) return []
  return given[0] === 'topic' ? topicNames(words) : given[0] === 'group' ? groupNames(words) : []
}

/** Suggests values for the next declared argument of a `chaos` subcommand. */
async function chaosArguments(
  { registeredArguments: declared }: Command,
  givenCount: number,
  words: readonly string[],
): Promise<readonly Suggestion[]> {
  const name = (declared[givenCount] ?? declared.find(({ variadic }) => variadic))?.name() ?? ''
  if (name === 'fault') return plain(clientEffects)
  return ['nodes', 'node', 'from', 'to'].includes(name)
    ? [...(await nodeIds(words)), ...Object.entries(selectorWords)]
    : []
}

function takesNodes([first = '', second]: readonly string[], givenCount: number): boolean {
  if (givenCount > 0) return false
  return (
    first === 'logs' ||
    (first === 'quorum' && second !== undefined && second !== 'describe') ||
    (first === 'cluster' && second === 'unregister')
  )
}

/** Whether the next argument is a group. */
function takesGroups([first, second]: readonly string[], given: number): boolean {
  if (first === 'lag') return true
  if (first !== 'group' || second === undefined || second === 'list') return false
  return given === 0 || (second !== 'reset' && second !== 'delete-offsets')
}

/** Suggests fault kinds for the last item of a comma-separated list. */
function faultWords(last: string, [first, second]: readonly string[]): readonly Suggestion[] {
  const before = last.slice(0, last.lastIndexOf(',') + 1)
  const kinds: readonly string[] =
    first !== 'chaos' ? defaultRunKinds : second === 'app' ? testedKinds : faultsIn('run')
  return plain(kinds.filter((kind) => !before.split(',').includes(kind)).map((kind) => `${before}${kind}`))
}

/** Ids of the nodes of a local cluster. */
async function nodeIds(words: readonly string[]): Promise<readonly Suggestion[]> {
  const state = await readState(flagsIn(words).dir).catch(() => undefined)
  return (state?.nodes ?? []).map(({ id, roles }) => [String(id), roles.join(',')])
}

async function topicNames(words: readonly string[]): Promise<readonly Suggestion[]> {
  const answer = await tryRequest(flagsIn(words), (cluster) => cluster.metadata(null))
  return (answer?.topics ?? [])
    .filter((topic) => !isHiddenTopic(topic))
    .map(({ name, partitions }) => [name, `topic, ${partitions.length} partitions`])
}

async function groupNames(words: readonly string[]): Promise<readonly Suggestion[]> {
  const groups = (await tryRequest(flagsIn(words), listGroups)) ?? []
  return groups.map(({ groupId, type, state }) => [groupId, `${type} group, ${state}`])
}

/** Extracts the flags that select the cluster from a partial command line. */
function flagsIn(words: readonly string[]): TargetFlags {
  const after = (...names: readonly string[]): string | undefined => {
    const index = words.findIndex((word) => names.includes(word))
    return index < 0 ? undefined : words[index + 1]
  }
  const [bootstrap, profile, dir] = [after('-b', '--bootstrap'), after('--profile'), after('--dir')]
  return {
    dir: dir ?? defaultDir(),
    isDirNamed: dir !== undefined,
    ...(bootstrap !== undefined && { bootstrap }),
    ...(profile !== undefined && { profile }),
  }
}
