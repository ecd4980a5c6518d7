/** The config that `samsa up` writes for a node, and the format of `--initial-voters`. */
import type { NewVoter } from '../../client/admin/quorum.ts'
import { formatAddress, parseAddress } from '../../common/address.ts'
import type { NodeOptions } from '../../node/start/types.ts'
import type { ClusterState, LaidOutCluster, NodeState } from './cluster-state.ts'
import { usageFailure } from '../common/failure.ts'
import { passwordResetConfigs, securityConfigs } from './security-files.ts'
import { hostListeners } from './host-listeners.ts'
import { advertisedConfigs } from './advertised-listeners.ts'

type InitialVoter = NonNullable<NodeOptions['initialVoters']>[number]

/** Name of the listener for traffic between nodes. */
export const peerListener = 'CONTROLLER'

/** Keys that `samsa up` sets itself. */
export const reservedKeys: ReadonlySet<string> = new Set([
  'node.id',
  'broker.id',
  'process.roles',
  'listeners',
  'controller.listener.names',
  'controller.quorum.bootstrap.servers',
  'controller.quorum.voters',
  'cluster.id',
  'log.dir',
  'log.dirs',
])

/** Settings for a temporary test cluster. */
export const testSettings: readonly (readonly [key: string, value: string])[] = [
  // Allow short session timeouts, so that tests need not wait long for a dead group member to be removed.
  ['group.min.session.timeout.ms', '1'],
  ['group.consumer.min.session.timeout.ms', '1'],
  ['group.consumer.min.heartbeat.interval.ms', '1'],
  // Members learn of a rebalance from their next heartbeat, so short intervals make rebalances fast.
  ['group.consumer.heartbeat.interval.ms', '20'],
  ['group.consumer.assignment.interval.ms', '0'],
  ['group.streams.min.session.timeout.ms', '1'],
  ['group.streams.min.heartbeat.interval.ms', '1'],
  ['group.streams.assignment.interval.ms', '0'],
  ['group.streams.initial.rebalance.delay.ms', '0'],
  // On a single machine, a connection closes only when a node dies.
  ['samsa.broker.disconnect.grace.ms', '10'],
  // A test cluster need not survive a full disk, and writing the reserve file would slow down every start.
  ['samsa.disk.reserve.bytes', '0'],
]

/** Throws Failure if `--set` contains a reserved key. */
export function rejectReservedKeys(settings: readonly (readonly [string, string])[]): void {
  for (const [key] of settings) {
    if (reservedKeys.has(key))
      throw usageFailure(
        `${key} is managed by Samsa, and cannot be set here.`,
        key === 'listeners'
          ? 'For clients on other machines, use --host ADDRESS. For containers, use --advertise NAME.'
          : 'To set it, write a config file and run "samsa node start --config FILE".',
      )
  }
}

/** Returns the address at which other nodes reach this node. */
export function peerAddress({ host, peerPort }: Pick<NodeState, 'host' | 'peerPort'>): string {
  return formatAddress({ host, port: peerPort })
}

const defaultReplicas = 3
const registryListener = 'samsa.schema.registry.listener'

/** The parts of the cluster state from which node configs are generated. */
export type PlannedCluster = Pick<ClusterState, 'advertise' | 'clusterId' | 'host' | 'nodes' | 'secure' | 'settings'>

/** Generates the configs of a node. */
export function configsOf(state: PlannedCluster, node: NodeState): ReadonlyMap<string, string> {
  const voters = state.nodes.filter(({ votes }) => votes)
  const brokers = state.nodes.filter(({ port }) => port !== null).length
  const replicas = String(Math.min(defaultReplicas, brokers))
  // With min.insync.replicas=2 of three replicas, a record survives the loss of any node, and writes continue with one
  // node down.
  const inSync = brokers < defaultReplicas ? '1' : '2'
  const protocol = state.secure === true ? 'SASL_SSL' : 'PLAINTEXT'
  const client = node.port === null ? [] : [`${protocol}://${formatAddress({ host: node.host, port: node.port })}`]
  const outside = node.port === null ? [] : hostListeners(state.host, node.port)
  const protocols = [
    `${peerListener}:${state.secure === true ? 'SSL' : 'PLAINTEXT'}`,
    ...[protocol, ...outside.map(({ name }) => name)].map((name) => `${name}:${protocol}`),
  ]
  const peer = `${peerListener}://${peerAddress(node)}`
  const entries = new Map<string, string>([
    ['node.id', String(node.id)],
    ['process.roles', node.roles.join(',')],
    ['listeners', [...client, ...outside.map(({ name, address }) => `${name}://${address}`), peer].join(',')],
    ...(outside.length === 0 && state.secure !== true && state.advertise === undefined
      ? []
      : [['listener.security.protocol.map', protocols.join(',')] as const]),
    ['controller.listener.names', peerListener],
    ['controller.quorum.bootstrap.servers', voters.map(peerAddress).join(',')],
    ['controller.quorum.auto.join.enable', String(node.votes)],
    ['cluster.id', state.clusterId],
    // log.dirs cannot be used, because it is a comma-separated list and a directory name may contain a comma.
    ['log.dir', node.dataDir],
    ['default.replication.factor', replicas],
    ['min.insync.replicas', inSync],
    ['offsets.topic.replication.factor', replicas],
    ['transaction.state.log.replication.factor', replicas],
    ['transaction.state.log.min.isr', inSync],
    // Kafka's default waits 3 s for more members, which would delay the first read of every group. Without any
    // delay, kafka-python can finish its first join before it has its topic's metadata, and then hang.
    ['group.initial.rebalance.delay.ms', '250'],
    ['chaos.enabled', 'true'],
    ...(node.httpPort === null
      ? []
      : [['samsa.http.listener', `http://${formatAddress({ host: node.host, port: node.httpPort })}`] as const]),
  ])
  for (const setting of state.settings) {
    const separator = setting.indexOf('=')
    entries.set(setting.slice(0, separator), setting.slice(separator + 1))
  }
  if (node.rack !== undefined) entries.set('broker.rack', node.rack)
  // All nodes run on one machine, so their registry ports are consecutive.
  const registry = entries.get(registryListener)
  const position = state.nodes.findIndex(({ id }) => id === node.id)
  if (registry !== undefined)
    entries.set(
      registryListener,
      registry.replace(/(?<=:)[1-9]\d*(?=\/?$)/, (port) => String(Number(port) + position)),
    )
  return new Map([...entries, ...advertisedConfigs(state, node, entries)])
}

/** The addresses for the clients that use the name in `--advertise`. */
export interface AdvertisedAddresses {
  readonly bootstrap: string
  readonly schemaRegistryUrl: string
}

/** Returns the advertised addresses, or undefined if the cluster has none. */
export function advertisedAddresses(state: PlannedCluster): AdvertisedAddresses | undefined {
  const { advertise: host, nodes } = state
  const first = nodes.find(({ advertisedPorts }) => advertisedPorts !== undefined)
  if (host === undefined || first === undefined) return undefined
  const registry = configsOf(state, first).get(registryListener) ?? ''
  return {
    bootstrap: nodes
      .flatMap(({ advertisedPorts: ports }) => (ports ? formatAddress({ host, port: ports.client }) : []))
      .join(),
    schemaRegistryUrl: registry.replace(/(?<=\/\/).*:(\d+)\/?$/, (_, port) =>
      formatAddress({ host, port: Number(port) }),
    ),
  }
}

/** Generates the server.properties file of a node. */
export function propertiesOf(state: LaidOutCluster, node: NodeState): string {
  // The user's settings override the settings that --secure adds.
  const security = state.secure === true ? securityConfigs(state.dir, node) : []
  const reset = state.secure === true ? passwordResetConfigs(state.dir) : []
  const lines = [...new Map([...security, ...configsOf(state, node), ...reset])].map(
    ([key, value]) => `${escaped(key)}=${escaped(value)}`,
  )
  return `# Written by "samsa up" at every start of the node.\n${lines.join('\n')}\n`
}

/** Validates the configs of all nodes before they are stored. Throws Failure. */
export async function validateConfigs(state: LaidOutCluster): Promise<void> {
  const [{ parseProperties }, { ConfigError, resolveConfig }, { auditConfig }] = await Promise.all([
    import('../../config/parse.ts'),
    import('../../config/resolve.ts'),
    import('../../config/audit.ts'),
  ])
  const brokers = state.nodes.filter(({ port }) => port !== null)
  if (brokers[0]?.rack !== undefined && state.settings.some((setting) => setting.startsWith('broker.rack=')))
    throw usageFailure('broker.rack cannot be set for all nodes of a cluster with --racks.')
  if (brokers.length > 1 && state.settings.some((setting) => setting.startsWith('advertised.listeners=')))
    throw usageFailure(
      `advertised.listeners would send clients of all ${brokers.length} brokers to the same address.`,
      'Use --host ADDRESS or --advertise NAME, which give each broker its own port, or run a single node.',
    )
  if (
    state.nodes.length > 1 &&
    state.settings.some((setting) => /^samsa\.http\.listener=.*:[1-9]\d*\/?$/.test(setting))
  )
    throw usageFailure(
      `samsa.http.listener would give all ${state.nodes.length} nodes the same port.`,
      'Omit the setting, so that each node gets its own port, or serve the web UI with "samsa http --port PORT".',
    )
  try {
    for (const node of state.nodes) {
      const { entries } = parseProperties('--set', propertiesOf(state, node))
      const config = resolveConfig(new Map([...entries].map(([key, { value }]) => [key, { value, where: '--set' }])))
      const { refused } = auditConfig(config)
      if (refused.length > 0 && !node.wasReady) throw new ConfigError(refused)
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw usageFailure('invalid config:', error.problems.join('\n'))
  }
}

/** Escapes a key or value for a Java properties file. */
function escaped(text: string): string {
  return text
    .replace(/\\/g, '\\\\')
    .replace(/\n/g, '\\n')
    .replace(/\r/g, '\\r')
    .replace(/^[ \t\f]/, '\\$&')
}

/** Formats the value of `--initial-voters`: a comma-separated list of ID@HOST:PORT:DIRECTORY. */
export function initialVotersText(state: ClusterState): string {
  return state.nodes
    .flatMap((node) => (node.directoryId === null ? [] : [`${node.id}@${peerAddress(node)}:${node.directoryId}`]))
    .join(',')
}

/** Parses ID@HOST:PORT:DIRECTORY; undefined if it is invalid. */
export function parseVoter(text: string): NewVoter | undefined {
  const [, id = '', hostPort = '', directoryId = ''] = /^(\d{1,10})@(.+):([A-Za-z0-9_-]{22})$/.exec(text.trim()) ?? []
  const address = parseAddress(hostPort)
  return address === undefined || Number(id) > 0x7fffffff ? undefined : { id: Number(id), directoryId, address }
}

/** Parses `--initial-voters`. Throws Failure. */
export function parseInitialVoters(text: string): readonly InitialVoter[] {
  const voters = text.split(',').map((part) => {
    const voter = parseVoter(part)
    if (voter !== undefined) return { ...voter, address: formatAddress(voter.address) }
    throw usageFailure(
      `"${part}" in --initial-voters is not a valid voter.`,
      'Use ID@HOST:PORT:DIRECTORY, with the peer address and the 22-character directory id.',
    )
  })
  for (const [index, voter] of voters.entries()) {
    if (voters.slice(0, index).some(({ id }) => id === voter.id))
      throw usageFailure(`--initial-voters lists node ${voter.id} twice.`)
  }
  return voters
}
