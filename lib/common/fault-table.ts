/**
 * The table of the faults that users can name. The commands and their help, completions, random schedules, test
 * clusters, the HTTP API and the web UI are derived from it. Seeded schedules depend on the order of the rows.
 */
import { assert } from './assert.ts'
import type { FaultDirection, LinkFault, OwnFault } from './faults.ts'
import type { Millis, NodeId } from './ids.ts'

/**
 * A place where a fault works: as a subcommand of `samsa chaos`, which the fixtures also run; in `chaos run`; in
 * `chaos app`; on the in-process nodes of a test cluster; over HTTP; and in the simulator's matrix of partial faults.
 */
export type FaultPlace = 'command' | 'run' | 'app' | 'testCluster' | 'http' | 'simulator'

/** The options of faults, with their flags. `by` is a positional argument. */
export const faultOptionFlags = {
  delay: '--delay <time>',
  loss: '--loss <share>',
  share: '--share <share>',
  in: '--in',
  out: '--out',
  oneWay: '--one-way',
  reject: '--reject',
  by: '<time>',
} as const

export type FaultOption = keyof typeof faultOptionFlags

/** The parsed or randomly drawn parameters of a fault. */
export interface FaultParameters {
  readonly direction?: 'in' | 'out'
  readonly delayMs?: Millis
  /** Fraction of frames, 0 to 1. */
  readonly loss?: number
  readonly skewMs?: Millis
  /** A link closes and refuses connections, instead of dropping messages. */
  readonly rejects?: boolean
  /** The other end of a link, as an index into the other nodes. */
  readonly peerPlace?: number
  /** All nodes are killed before the disk is lost, and a node that has all the data restarts last. */
  readonly isDuringOutage?: boolean
}

/** The seeded choices of a schedule. */
interface Choices {
  below(limit: number): number
  between(min: number, max: number): number
  chance(probability: number): boolean
  pick<T>(values: readonly T[]): T
}

/** The part of a cluster that a fault acts on. Each kind of cluster implements the scopes, and not the faults. */
type Mechanism =
  | { readonly scope: 'process'; readonly action: 'kill' | 'pause' | 'stop' }
  | { readonly scope: 'node'; readonly fault: (parameters: FaultParameters) => OwnFault }
  | { readonly scope: 'links' | 'link'; readonly fault: (parameters: FaultParameters) => LinkFault }
  | { readonly scope: 'sides' | 'allProcesses' | 'directory' | 'application' | 'clients' }

/** One row of the table. */
export type FaultRow = Mechanism & {
  readonly places: readonly FaultPlace[]
  readonly summary: string
  /** The subcommand of `samsa chaos` that ends the fault. */
  readonly repair: Repair
  /** The heading in the help, the arguments of each example, and a closing note. */
  readonly help?: { readonly section: string; readonly examples: readonly string[]; readonly note?: string }
  /** The help of each option. */
  readonly options?: Readonly<Partial<Record<FaultOption, string>>>
  readonly defaults?: Readonly<Partial<Record<FaultOption, string>>>
  /** Options of which at least one is required, each with an example. */
  readonly needs?: Readonly<Partial<Record<FaultOption, string>>>
  /** The range of the fault's duration in a schedule. Partial faults outlast the time to work around them. */
  readonly holdMs: readonly [min: Millis, max: Millis]
  readonly draw?: (random: Choices, nodes: number) => FaultParameters
  /**
   * The roles in schedules. A `mild` fault can accompany another one. A `delaying` fault keeps requests in flight while
   * the application dies. Clients notice a `noticed` fault, so `chaos app` injects it by default.
   */
  readonly roles?: readonly ('mild' | 'delaying' | 'noticed')[]
  /** The words after "node 2 was" in a timeline. */
  readonly story: string
  /** A button on the node cards of the web UI. */
  readonly button?: { readonly text: string; readonly title: string; readonly request?: { readonly delayMs: Millis } }
}

const onRealNodes = ['command', 'run', 'app', 'testCluster', 'http'] as const
const everywhere = [...onRealNodes, 'simulator'] as const
const directions = { in: 'affect only incoming messages', out: 'affect only outgoing messages' }
const note =
  'The cluster works around a slow node or link within seconds. To make it wait as Kafka does, start it with --kafka-timing.'

const cutOrSlow = ({ delayMs, loss }: FaultParameters): LinkFault =>
  (delayMs ?? loss) === undefined ? { kind: 'cut' } : { kind: 'slow', delayMs: delayMs ?? 0, lossRate: loss ?? 0 }

const ofDirectory = {
  scope: 'directory',
  places: ['command', 'run'],
  repair: 'start',
  holdMs: [200, 2000],
  draw: (random: Choices): FaultParameters => ({ isDuringOutage: random.chance(0.5) }),
} as const

const ofApplication = { scope: 'application', places: ['app', 'testCluster'], roles: ['noticed'] } as const

const rows = {
  'app-kill': {
    ...ofApplication,
    summary: 'kill the application',
    repair: 'start',
    holdMs: [100, 2000],
    story: 'killed',
  },
  'app-stop': {
    ...ofApplication,
    summary: 'stop the application',
    repair: 'start',
    holdMs: [0, 1000],
    story: 'stopped',
  },
  'app-pause': {
    ...ofApplication,
    summary: 'pause the application',
    repair: 'resume',
    holdMs: [500, 8000],
    story: 'paused',
  },
  kill: {
    scope: 'process',
    action: 'kill',
    places: everywhere,
    summary: 'kill nodes to simulate a crash (SIGKILL)',
    repair: 'start',
    help: { section: 'Common commands', examples: ['controller', 'leader:orders/0', '1 2'] },
    holdMs: [200, 3000],
    roles: ['noticed'],
    story: 'killed',
    button: { text: 'Kill', title: 'Kills the process immediately, like kill -9' },
  },
  pause: {
    scope: 'process',
    action: 'pause',
    places: everywhere,
    summary: 'pause nodes to simulate a hang (SIGSTOP)',
    repair: 'resume',
    help: { section: 'Processes', examples: ['2', 'random'] },
    // This range spans the default session timeout.
    holdMs: [500, 6000],
    roles: ['noticed', 'delaying'],
    story: 'paused',
    button: { text: 'Pause', title: 'Freezes the process while its connections stay open' },
  },
  stop: {
    scope: 'process',
    action: 'stop',
    places: onRealNodes,
    summary: 'stop nodes gracefully (SIGTERM), and wait until they exit',
    repair: 'start',
    help: { section: 'Processes', examples: ['3'] },
    holdMs: [200, 2500],
    roles: ['noticed'],
    story: 'stopped',
  },
  isolate: {
    scope: 'links',
    fault: cutOrSlow,
    places: everywhere,
    summary: 'cut nodes off from all other nodes, but not from clients',
    repair: 'heal',
    help: { section: 'Network', examples: ['2', 'controller --in'] },
    options: directions,
    holdMs: [800, 5000],
    roles: ['noticed'],
    story: 'isolated from the other nodes',
    button: { text: 'Isolate', title: 'Blocks all traffic to and from other nodes' },
  },
  'one-way': {
    scope: 'links',
    fault: cutOrSlow,
    places: ['run', 'app', 'testCluster', 'simulator'],
    summary: 'isolate a node in one direction',
    repair: 'heal',
    holdMs: [800, 5000],
    draw: (random) => ({ direction: random.pick(['in', 'out'] as const) }),
    story: 'isolated from the other nodes in one direction',
  },
  split: {
    scope: 'sides',
    places: ['command', 'run', 'app', 'testCluster'],
    summary: 'cut groups of nodes off from each other',
    repair: 'heal',
    help: { section: 'Network', examples: ['1,2/3'] },
    holdMs: [800, 5000],
    story: 'isolated from the other nodes',
  },
  slow: {
    scope: 'links',
    fault: cutOrSlow,
    places: everywhere,
    summary: 'delay or drop messages between nodes',
    repair: 'heal',
    help: { section: 'Network', examples: ['2 --delay 200ms --loss 5%'], note },
    options: {
      delay: 'delay of each message, in each direction: 200ms, 1s',
      loss: 'percentage of messages to drop, in each direction: 5%',
      ...directions,
    },
    needs: { delay: '200ms', loss: '5%' },
    holdMs: [1500, 4000],
    draw: (random) => ({
      delayMs: random.between(20, 400),
      loss: random.chance(0.5) ? random.between(1, 10) / 100 : 0,
    }),
    roles: ['noticed', 'mild', 'delaying'],
    story: 'on a slow network',
    button: { text: 'Slow down', title: 'Delays messages to other nodes by 300 ms', request: { delayMs: 300 } },
  },
  'disk-full': {
    scope: 'node',
    fault: () => ({ kind: 'diskFull' }),
    places: everywhere,
    summary: 'make writes fail as if the disk were full',
    repair: 'heal',
    help: { section: 'Disks', examples: ['leader:orders/0'] },
    holdMs: [1000, 4000],
    story: 'out of disk space',
  },
  'disk-slow': {
    scope: 'node',
    fault: ({ delayMs = 0 }) => ({ kind: 'diskSlow', delayMs }),
    places: everywhere,
    summary: 'delay every disk write',
    repair: 'heal',
    help: { section: 'Disks', examples: ['2 --delay 50ms'] },
    options: { delay: 'delay added to each write' },
    defaults: { delay: '50ms' },
    holdMs: [1500, 4000],
    draw: (random) => ({ delayMs: random.between(20, 300) }),
    roles: ['noticed', 'mild', 'delaying'],
    story: 'slowed down by its disk',
  },
  skew: {
    scope: 'node',
    fault: ({ skewMs = 0 }) => ({ kind: 'skew', skewMs }),
    places: onRealNodes,
    summary: 'change the wall clock of a node',
    repair: 'heal',
    help: { section: 'Processes', examples: ['2 +30s', '2 -30s'] },
    options: { by: 'how far ahead (+30s) or behind (-30s); 0 resets the clock' },
    needs: { by: '+30s' },
    holdMs: [1500, 4000],
    draw: (random) => ({ skewMs: random.pick([-1, 1] as const) * random.between(1, 600) * 1000 }),
    roles: ['mild'],
    story: 'running with a wrong clock',
  },
  'kill-all': {
    scope: 'allProcesses',
    places: ['run', 'app', 'testCluster'],
    summary: 'kill all nodes at once',
    repair: 'start',
    holdMs: [0, 800],
    story: 'killed',
  },
  link: {
    scope: 'link',
    fault: (parameters) => (parameters.rejects === true ? { kind: 'reject' } : cutOrSlow(parameters)),
    places: everywhere,
    summary: 'cut, delay or degrade the link between two nodes',
    repair: 'heal',
    help: { section: 'Network', examples: ['2 3', '2 3 --loss 30%', '2 3 --reject', 'controller 2 --one-way'], note },
    options: {
      delay: 'delay each message, in each direction, instead of cutting the link: 200ms, 1s',
      loss: 'drop this percentage of the messages, instead of cutting the link: 30%',
      reject: 'close and refuse connections, as a firewall does, instead of dropping the messages',
      oneWay:
        'affect only the messages from the first node to the second, or with --reject, the connections that it opens',
    },
    holdMs: [4000, 7000],
    draw: (random, nodes) => ({
      peerPlace: random.below(nodes - 1),
      ...random.pick([{}, { direction: 'out' }, { delayMs: random.between(300, 1500) }, { loss: 0.3 }] as const),
    }),
    story: 'connected by a bad link',
  },
  'cpu-slow': {
    scope: 'node',
    fault: ({ delayMs = 0 }) => ({ kind: 'cpuSlow', delayMs }),
    // The nodes of a test cluster share their event loop with each other and with the test.
    places: everywhere.filter((place) => place !== 'testCluster'),
    summary: 'let nodes run for only a share of the time',
    repair: 'heal',
    help: { section: 'Processes', examples: ['2 --share 15%'], note },
    options: { share: 'percentage of the time in which the node runs' },
    defaults: { share: '15%' },
    holdMs: [4000, 7000],
    draw: (random) => ({ delayMs: random.between(400, 900) }),
    story: 'short of CPU time',
  },
  wipe: {
    ...ofDirectory,
    summary: 'delete all data on nodes',
    help: { section: 'Disks', examples: ['3'] },
    story: 'wiped',
  },
  rollback: {
    ...ofDirectory,
    summary: 'restore nodes from their backups',
    help: { section: 'Disks', examples: ['3'], note: 'Create the backup first with "samsa chaos backup".' },
    story: 'rolled back',
  },
  // Test clusters have `clientFault()`, and `chaos app` injects client faults at crash points.
  clients: {
    scope: 'clients',
    places: ['command'],
    summary: 'make brokers slow, silent or failing for clients',
    repair: 'heal',
    help: {
      section: 'Clients and histories',
      examples: [
        'slow --delay 2s --jitter 500ms',
        'silence leader:orders/0 --for 30s',
        'refuse --client-id billing',
        'error --api Produce --error NOT_ENOUGH_REPLICAS --share 10%',
      ],
    },
    holdMs: [0, 0],
    story: 'failing for clients',
  },
} as const satisfies Readonly<Record<string, FaultRow>>

/** The name of a fault. */
export type FaultKind = keyof typeof rows

export const faultTable: Readonly<Record<FaultKind, FaultRow>> = rows

/** The subcommands of `samsa chaos` that end faults. */
export const repairs = ['start', 'resume', 'heal'] as const

export type Repair = (typeof repairs)[number]

/** Returns whether a word is the name of a fault. */
export function isFaultKind(word: string): word is FaultKind {
  return Object.hasOwn(rows, word)
}

/** Returns the faults that work in all of these places. */
export function faultsIn(...places: readonly FaultPlace[]): readonly FaultKind[] {
  return Object.keys(rows)
    .filter(isFaultKind)
    .filter((kind) => places.every((place) => faultTable[kind].places.includes(place)))
}

/** Returns the names of a fault's options. */
export function optionsOfFault(kind: FaultKind): readonly FaultOption[] {
  return Object.keys(faultTable[kind].options ?? {}) as FaultOption[]
}

/** A fault that running nodes apply themselves. `direction` is relative to `node`. */
export type Injection =
  | { readonly scope: 'node'; readonly node: NodeId; readonly fault: OwnFault }
  | {
      readonly scope: 'links'
      readonly node: NodeId
      readonly peer: NodeId | 'all'
      readonly fault: LinkFault
      readonly direction: FaultDirection
    }
  | { readonly scope: 'sides'; readonly groups: readonly (readonly NodeId[])[] }

/** Returns the injection of a fault into a node, or into its link to `peer`. */
export function injectionOf(kind: FaultKind, parameters: FaultParameters, node: NodeId, peer?: NodeId): Injection {
  const row = faultTable[kind]
  assert('fault' in row, `"${kind}" is injected into a running node`)
  if (row.scope === 'node') return { scope: 'node', node, fault: row.fault(parameters) }
  const { direction = 'both' } = parameters
  return { scope: 'links', node, peer: peer ?? 'all', fault: row.fault(parameters), direction }
}
