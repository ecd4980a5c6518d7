/**
 * Declares the effect of every command. The effect decides how the command treats an ambiguous choice of cluster, a
 * read-only profile and closed output.
 */
import { assert } from '../../../common/assert.ts'
import { faultsIn, repairs } from '../../../common/fault-table.ts'
import { isDiskLoss } from '../../chaos/core/schedule.ts'
import type { OutputKind } from './json-result.ts'

/**
 * A command `destroys` if it can remove data, offsets or permissions that no other command brings back. A command that
 * `serves` requests enforces a read-only profile itself, by the effect of each request.
 */
export type Effect = 'reads' | 'changes' | 'destroys' | 'serves'

/** The parsed flags of any command, with its positional arguments in `operands`. */
export type Invocation = Readonly<Record<string, unknown>>

type Rule<T> = T | ((invocation: Invocation) => T)

const withFlag =
  (flag: string, effect: Effect, otherwise: Effect = 'reads') =>
  (invocation: Invocation): Effect =>
    invocation[flag] === undefined ? otherwise : effect

/** Some configs make the cluster delete records, or allow it to. */
const byConfigs = ({ operands, config }: Invocation): Effect =>
  /retention\.|cleanup\.policy|deletion\.protection|unclean\./.test([operands, config].join()) ? 'destroys' : 'changes'

const all = <T>(rule: Rule<T>, parent: string, ...names: readonly string[]): Record<string, Rule<T>> =>
  Object.fromEntries(names.map((name) => [`${parent} ${name}`.trim(), rule]))
const reads = (parent: string, ...names: readonly string[]) => all<Effect>('reads', parent, ...names)
const changes = (parent: string, ...names: readonly string[]) => all<Effect>('changes', parent, ...names)
const destroys = (parent: string, ...names: readonly string[]) => all<Effect>('destroys', parent, ...names)

/** The effects by command name. A command that only writes a new file, such as a backup, counts as reading. */
export const effects: Readonly<Record<string, Rule<Effect>>> = {
  // The keys of `watch` change only a local cluster, which no profile protects.
  ...reads('', 'events', 'watch', 'clients'),
  ...reads('', 'status', 'logs', 'sql', 'explain', 'ps', 'ui', 'top', 'dump', 'lag', 'completion', 'complete'),
  ...changes('', 'up', 'restart', 'exec', 'fixture', 'produce'),
  http: 'serves',
  consume: ({ group, shareGroup }) => ((group ?? shareGroup) === undefined ? 'reads' : 'changes'),
  down: withFlag('wipe', 'destroys', 'changes'),
  redrive: withFlag('execute', 'changes'),
  // A restore overwrites group offsets, and can overwrite users and configs.
  restore: 'destroys',
  save: withFlag('delete', 'destroys', 'changes'),
  ...reads('acl', 'list'),
  ...changes('acl', 'allow', 'deny'),
  ...destroys('acl', 'remove'),
  ...reads('backup', 'create', 'list', 'verify'),
  ...destroys('backup', 'prune'),
  ...changes('cert', 'renew'),
  ...reads('chaos', 'check', 'shrink'),
  ...changes(
    'chaos',
    'run',
    'app',
    'at',
    'backup',
    ...repairs,
    ...faultsIn('command').filter((kind) => !isDiskLoss(kind)),
  ),
  ...destroys('chaos', ...faultsIn('command').filter(isDiskLoss)),
  ...reads('cluster', 'describe', 'safe-to-stop'),
  ...changes('cluster', 'maintenance enable', 'maintenance disable', 'rebalance', 'enable-share-groups'),
  ...destroys('cluster', 'decommission', 'unregister', 'finalize-upgrade'),
  ...reads('config', 'describe'),
  ...all(byConfigs, 'config', 'set', 'unset'),
  ...reads('connect', 'validate', 'list', 'status'),
  ...changes('connect', 'run', 'add', 'restart', 'pause', 'resume', 'snapshot', 'dismiss'),
  ...destroys('connect', 'delete'),
  ...reads('debug', 'bundle'),
  ...reads('group', 'list', 'describe', 'members', 'lag'),
  ...destroys('group', 'delete', 'delete-offsets'),
  'group reset': withFlag('execute', 'destroys'),
  'leader elect': withFlag('unclean', 'destroys', 'changes'),
  ...reads('log', 'dump', 'verify'),
  ...reads('mirror', 'status'),
  ...changes('mirror', 'run', 'cutover'),
  ...destroys('mirror', 'reset'),
  ...changes('node', 'start', 'stop', 'restart'),
  ...reads('profile', 'list'),
  ...changes('profile', 'create', 'use'),
  ...destroys('profile', 'delete'),
  ...reads('quorum', 'describe'),
  ...changes('quorum', 'add-voter', 'transfer'),
  ...destroys('quorum', 'remove-voter'),
  'quorum recover': withFlag('execute', 'destroys'),
  ...reads('quota', 'list'),
  ...changes('quota', 'set'),
  ...destroys('quota', 'remove'),
  ...reads('reassign', 'plan'),
  ...changes('reassign', 'execute', 'cancel'),
  'reassign status': withFlag('throttle', 'changes'),
  ...reads('schema', 'list', 'show', 'check'),
  ...changes('schema', 'register', 'set', 'takeover'),
  ...destroys('schema', 'delete'),
  ...reads('storage', 'dump', 'verify', 'quarantine list', 'quarantine export'),
  ...changes('storage', 'trust'),
  'storage quarantine remove': withFlag('execute', 'destroys'),
  ...reads('stream', 'describe', 'status', 'state'),
  ...changes('stream', 'run'),
  'stream skip': 'destroys',
  'stream reset': withFlag('execute', 'destroys'),
  ...reads('topic', 'list', 'describe', 'export'),
  ...changes('topic', 'create', 'copy'),
  ...destroys('topic', 'delete', 'empty', 'apply'),
  'topic alter': byConfigs,
  ...reads('transaction', 'list', 'describe'),
  ...destroys('transaction', 'abort'),
  ...reads('wait', 'healthy', 'topic', 'group', 'reassignment'),
  ...reads('user', 'list', 'settings'),
  ...changes('user', 'create'),
  ...destroys('user', 'password', 'delete'),
}

/** The commands whose output is their work, so that they cannot continue without a reader. */
const deliveries: Readonly<Record<string, Rule<boolean>>> = {
  ...all(true, '', 'consume', 'sql', 'logs', 'top', 'lag', 'group lag', 'storage dump', 'log dump', 'stream state'),
  ...all(true, '', 'events', 'watch'),
  // A stream program or a sink connector may print its results.
  ...all(true, '', 'stream run', 'connect run'),
  ...all<boolean>(({ to }) => to === '-', '', 'dump', 'storage quarantine export'),
  ...all<boolean>(({ generate }) => generate === true, 'user', 'create', 'password'),
}

/** Returns the effect of a command, such as `topic delete`. */
export function effectOf(command: string, invocation: Invocation): Effect {
  const rule = effects[command]
  assert(rule !== undefined, `the effect of "${command}" is declared`)
  if (invocation['dryRun'] === true) return 'reads'
  return typeof rule === 'function' ? rule(invocation) : rule
}

/** Returns the effect on the selected cluster, or undefined if the command's own flags name all its targets. */
export function effectOnCluster(command: string, invocation: Invocation): Effect | undefined {
  const { data, bootstrapController, registry } = invocation
  if ((data ?? bootstrapController) !== undefined) return undefined
  if (command.startsWith('schema ') && registry !== undefined) return undefined
  const isNamed = (side: string): boolean =>
    ['', 'Config', 'Profile'].some((kind) => invocation[side + kind] !== undefined)
  if (command.startsWith('mirror ') && isNamed('to')) return isNamed('from') ? undefined : 'reads'
  return effectOf(command, invocation)
}

/** The reaction to closed output: finish the work, or stop immediately with a success or a failure. */
export type ClosedOutputRule = 'finish' | 'succeed' | 'fail'

/** Returns what a command does if its reader closes the pipe, as `head` does. */
export function closedOutputRule(command: string, invocation: Invocation): ClosedOutputRule {
  const rule = deliveries[command] ?? false
  if (!(typeof rule === 'function' ? rule(invocation) : rule)) return 'finish'
  return effectOf(command, invocation) === 'reads' ? 'succeed' : 'fail'
}

/** The commands that print data, or that keep running after they have printed JSON. */
const streams: Readonly<Record<string, Rule<boolean>>> = {
  ...all(true, '', 'consume', 'sql', 'logs', 'top', 'storage dump', 'log dump', 'stream state', 'stream run'),
  ...all(true, '', 'connect run', 'mirror run', 'exec', 'fixture', 'http', 'ui', 'node start', 'chaos at'),
  ...all<boolean>(({ watch }) => watch === true, '', 'lag', 'group lag'),
  ...all(true, '', 'events', 'watch'),
  up: ({ foreground }) => foreground === true,
}

/** Returns the kind of output that a command prints. */
export function outputKind(command: string, invocation: Invocation): OutputKind {
  if (invocation['json'] !== true) return 'text'
  const rule = streams[command] ?? false
  return (typeof rule === 'function' ? rule(invocation) : rule) ? 'stream' : 'document'
}
