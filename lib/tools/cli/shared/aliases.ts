/**
 * Normalizes a command line before it is parsed. Common options may precede the command, and synonyms and the options
 * of Kafka's tools and kcat are translated to the declared commands and options.
 */
import type { Command } from 'commander'
import { usageFailure } from '../../common/failure.ts'
import { withKafkaDefaults } from './kafka-tools.ts'
import { withoutKafkaProperties } from './kafka-properties.ts'

/** Commands whose first argument, or all of them, are existing topics. */
export const takesTopics: Readonly<Record<string, 'first' | 'all'>> = {
  produce: 'first',
  consume: 'all',
  dump: 'all',
  explain: 'first',
  'topic describe': 'all',
  'storage dump': 'first',
  'storage verify': 'first',
  'log dump': 'first',
  'log verify': 'first',
  'topic alter': 'all',
  'topic delete': 'all',
  'topic empty': 'all',
}

/** Aliases of commands, including the names of Kafka's tools without the `kafka-` prefix. */
const synonyms: Readonly<Record<string, string>> = {
  topics: 'topic',
  groups: 'group',
  'consumer-groups': 'group',
  'console-producer': 'produce',
  'console-consumer': 'consume',
  start: 'up',
  stop: 'down',
  page: 'ui',
  open: 'ui',
  web: 'ui',
  dashboard: 'ui',
}

/** The default command for each of these words when no subcommand follows. */
const alone: Readonly<Record<string, readonly string[]>> = {
  topics: ['topic', 'list'],
  groups: ['group', 'list'],
  log: ['logs'],
}

/** Aliases of subcommands. The first candidate that the parent command declares is used. */
const subcommandSynonyms: Readonly<Record<string, readonly string[]>> = {
  ls: ['list', 'describe'],
  list: ['describe'],
  show: ['describe', 'list'],
  get: ['describe'],
  rm: ['delete', 'remove'],
  remove: ['delete'],
  delete: ['remove', 'unset'],
  truncate: ['empty'],
  purge: ['empty'],
  clear: ['empty'],
  'trim-prefix': ['empty'],
  'reset-offsets': ['reset'],
}

const topicCommand = (name: string): string => `Use "samsa topic ${name}" for a topic.`

const singleNodeAdvice = 'For one node of a local cluster, use "samsa node stop NODE" and "samsa node restart NODE".'

/** Advice for ambiguous words that could mean several commands. */
const advice: Readonly<Record<string, string>> = {
  ls: 'Use "samsa topic list", "samsa group list", or "samsa ps" for clusters.',
  list: 'Use "samsa topic list", "samsa group list", or "samsa ps" for clusters.',
  create: topicCommand('create'),
  describe: 'Use "samsa topic describe", "samsa group describe" or "samsa cluster describe".',
  delete: topicCommand('delete'),
  rm: topicCommand('delete'),
  alter: topicCommand('alter'),
  kill: 'Use "samsa down" to stop the cluster, or "samsa chaos kill" for a single node.',
  run: 'Use "samsa exec -- COMMAND" to run a command with a cluster, or "samsa up" to start one.',
  health: 'Use "samsa status".',
  'cluster health': 'Use "samsa status".',
  'cluster status': 'Use "samsa status".',
  'node kill': 'Use "samsa chaos kill NODE", or "samsa node stop NODE" for a graceful shutdown.',
  nodes: 'Use "samsa status".',
  brokers: 'Use "samsa cluster describe".',
}

const bootstrap = ['--bootstrap']

/** Options of other tools and their Samsa equivalents. They apply only if the command has no option of that name. */
const foreignOptions: Readonly<Record<string, readonly string[]>> = {
  '--brokers': bootstrap,
  '--broker-list': bootstrap,
  '--bootstrap-servers': bootstrap,
  '--from-beginning': ['--from', 'beginning'],
  '--max-messages': ['--max'],
  '-c': ['--max'],
  '-K': ['--key-separator'],
  '--offset': ['--from'],
  '-o': ['--from'],
  '--replicas': ['--replication-factor'],
  '--tail': ['--lines'],
  '--to-datetime': ['--to-time'],
  '--consumer.config': ['--command-config'],
  '--producer.config': ['--command-config'],
  '--formatter-property': ['--property'],
  '--compression-codec': ['--codec'],
  '--under-replicated-partitions': ['--under-replicated'],
  '--unavailable-partitions': ['--offline'],
  '--under-min-isr-partitions': ['--under-min-isr'],
}

/** Common options that take a value. */
const optionsWithValue = [
  '-b',
  '--bootstrap',
  '--bootstrap-server',
  '--bootstrap-servers',
  '--brokers',
  '--command-config',
  '--profile',
  '--dir',
  '--timeout',
  '--topic',
  '--group',
]

/** Whether the command line is `samsa --help --all` or `samsa --all`. Some commands have an unrelated --all option. */
export function asksForAllCommands(typed: readonly string[]): boolean {
  return typed.includes('--all') && typed.every((word) => ['--all', 'help', '--help', '-h'].includes(word))
}

/** Translates a command line to the declared commands and options. Throws Failure if the command is ambiguous. */
export function normalizeArguments(program: Command, typed: readonly string[]): readonly string[] {
  if (typed.length === 1 && (typed[0] === '-v' || typed[0] === 'version')) return ['--version']
  if (asksForAllCommands(typed)) return ['--help']
  const isHelp = typed[0] === 'help'
  const words = isHelp ? typed.slice(1) : typed
  const early: string[] = []
  const path: string[] = []
  let command = program
  let lastName = ''
  let isKafkaTool = false
  let index = 0
  for (; index < words.length && command.commands.length > 0; index++) {
    const word = words[index] ?? ''
    const next = subcommand(command, word)
    if (next !== undefined) {
      path.push(next.name())
      command = next
      lastName = word
      isKafkaTool ||= word.startsWith('kafka-')
    } else if (/^--?[a-z]/.test(word) && !isHelpFlag(word)) {
      early.push(word)
      if (optionsWithValue.includes(word)) early.push(...words.slice(++index, index + 1))
    } else break
  }
  if (isHelp) return [...path, '--help']
  const rest = words.slice(index)
  const unknown = rest[0] ?? ''
  // "log 2" and "log -f" mean "samsa logs".
  const isAlone = Object.hasOwn(alone, lastName) && (rest.length === 0 || /^\d/.test(unknown))
  if (isAlone) return [...(alone[lastName] ?? []), ...early, ...rest]
  rejectMisuse(path.join(' '), unknown, [...early, ...rest])
  if (path[0] === 'ui') return pageOrServer(command, [...early, ...rest])
  const options = declaredOptions(command, path.join(' '), [...early, ...rest])
  return isKafkaTool ? withKafkaDefaults(path, withoutKafkaProperties(path.join(' '), options)) : [...path, ...options]
}

/** Throws Failure for a command line that cannot work, and whose intention is known. */
function rejectMisuse(name: string, next: string, words: readonly string[]): void {
  const typed = `${name} ${next}`.trim()
  if (Object.hasOwn(advice, typed)) throw usageFailure(`there is no command "${typed}".`, advice[typed])
  if (/^(up|down|restart) \d+$/.test(typed))
    throw usageFailure(`"samsa ${name}" applies to all nodes.`, singleNodeAdvice)
  if (name === 'top' && words.some((word) => /^--profile(=|$)/.test(word)))
    throw usageFailure(
      '"samsa top" reads the HTTP listeners of the nodes, whose addresses a profile does not have.',
      'Pass their URLs, or use "samsa ui --profile NAME".',
    )
}

/** `samsa ui` prints the URL of a local cluster, and runs `samsa http` if it has a flag that only the server has. */
function pageOrServer(page: Command, typed: readonly string[]): readonly string[] {
  const words = typed.flatMap((word) => (word.startsWith('--profile=') ? flagAndValue(word) : word))
  const has = (command: Command | undefined, word: string): boolean =>
    command?.options.some(({ long, short }) => long === flagAndValue(word)[0] || short === word.slice(0, 2)) === true
  const server = page.parent?.commands.find((command) => command.name() === 'http')
  if (!words.some((word) => has(server, word) && !has(page, word))) return ['ui', ...words]
  const first = words.indexOf('--profile')
  return [
    'http',
    '--port',
    '0',
    ...words.map((word, index) => (word === '--profile' && index > first ? '--with-profile' : word)),
  ]
}

function isHelpFlag(word: string | undefined): boolean {
  return word === '-h' || word === '--help'
}

/** Finds the subcommand for a word. Kafka's tools write subcommands as options, such as `--list` and `--create`. */
function subcommand(command: Command, word: string): Command | undefined {
  const isFirst = command.parent === null
  const name = isFirst ? word.replace(/^kafka-(.+?)(?:\.sh|\.bat)?$/, '$1') : word.replace(/^--/, '')
  const others = isFirst ? synonyms : subcommandSynonyms
  const names = [name, ...(Object.hasOwn(others, name) ? [others[name] ?? []] : [])].flat()
  const [match] = names.flatMap((candidate) => command.commands.filter((declared) => declared.name() === candidate))
  return match
}

/** Replaces the options of other tools. */
function declaredOptions(command: Command, path: string, words: readonly string[]): readonly string[] {
  const named: string[] = []
  const others: string[] = []
  const optionOf = (flag: string) => command.options.find(({ long, short }) => flag === long || flag === short)
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? ''
    if (word === '--') return [...named, ...others, ...words.slice(index)]
    const [flag = '', ...value] = flagAndValue(word)
    const declared = optionOf(flag)
    const foreign = Object.hasOwn(foreignOptions, flag) ? foreignOptions[flag] : undefined
    if (declared !== undefined) {
      others.push(word)
      if (declared.required && value.length === 0) others.push(...words.slice(++index, index + 1))
    } else if (isNameOption(flag, path)) {
      named.push(...(value.length === 0 ? words.slice(++index, index + 1) : value))
    } else if (foreign !== undefined && optionOf(foreign[0] ?? '') !== undefined) {
      others.push(...foreign, ...value)
    } else others.push(word)
  }
  return [...named, ...others]
}

/** Splits `--flag=value`, or a kcat-style `-K:`, into the flag and its value. */
function flagAndValue(word: string): readonly string[] {
  if (word.startsWith('--')) return word.split(/=(.*)/s, 2)
  const short = word.slice(0, 2)
  return word.length > 2 && Object.hasOwn(foreignOptions, short) ? [short, word.slice(2)] : [word]
}

/** Whether `flag` is an option of Kafka's tools, such as `--topic`, whose value is a positional argument in Samsa. */
function isNameOption(flag: string, path: string): boolean {
  if (flag === '--group') return path.startsWith('group ') && path !== 'group list'
  return (flag === '-t' || flag === '--topic') && (path in takesTopics || path === 'topic create')
}
