/** Builds a node's config from environment variables, with the defaults and derived values of Kafka's images. */
import { createHash } from 'node:crypto'
import { parseAddress } from '../../common/address.ts'
import { messageOf } from '../../common/errors.ts'
import { splitList } from '../../config/define.ts'
import { bitnamiPrefix, classifyVariable } from './image-variables.ts'
import type { ConfigEntry } from '../../config/parse.ts'
import { parseVoters } from '../../config/quorum-addresses.ts'
import { ConfigError, isClusterId } from '../../config/resolve.ts'
import { standardAuthorizer } from '../../config/security-configs.ts'

/** Environment variables by name. */
export type Environment = Readonly<Record<string, string | undefined>>

/** The result of reading the environment. */
export interface ImageConfig {
  /** The entries of the config file and of the variables, with the images' defaults. */
  readonly entries: Map<string, ConfigEntry>
  /** The variables that have no meaning for Samsa. */
  readonly irrelevant: readonly string[]
  /** The variables that are not configs, each with a hint if there is one. */
  readonly unknown: readonly string[]
}

type Entries = Map<string, ConfigEntry>

const secretsDirectory = '/etc/kafka/secrets'
/** The keys for which the images treat an empty variable as not set. */
const unsetIfEmpty: ReadonlySet<string> = new Set(['listeners', 'advertised.listeners', 'log.dirs', 'cluster.id'])
/** The authorizers of ZooKeeper clusters, which apply the same rules as the standard authorizer. */
const zooKeeperAuthorizers = ['kafka.security.authorizer.AclAuthorizer', 'kafka.security.auth.SimpleAclAuthorizer']
const imageDefault = (value: string): ConfigEntry => ({ value, where: '--kafka-env' })

/** Returns the names of the variables that would set a config. */
export function configVariables(environment: Environment): string[] {
  return variablesOf(environment).flatMap(([name, value]) =>
    classifyVariable(name, value)?.kind === 'config' ? [name] : [],
  )
}

/**
 * Applies the variables to the entries of a config file.
 * @throws {ConfigError} if a variable cannot be honoured.
 */
export function readImageEnvironment(
  environment: Environment,
  file: ReadonlyMap<string, ConfigEntry>,
  readText: (path: string) => string,
): ImageConfig {
  const entries: Entries = new Map(file)
  const [irrelevant, unknown, problems]: [string[], string[], string[]] = [[], [], []]
  const legacy: Entries = new Map()
  for (const [name, value] of variablesOf(environment)) {
    const variable = classifyVariable(name, value)
    if (variable === undefined) continue
    if (variable.kind === 'irrelevant') irrelevant.push(name)
    else if (variable.kind === 'unknown') unknown.push(`${name}${variable.hint}`)
    else if (value === '' && (variable.kind !== 'config' || unsetIfEmpty.has(variable.key))) continue
    else if (variable.kind === 'rejected') problems.push(`${name}: ${variable.reason}`)
    else if (variable.kind === 'legacyAddress') legacy.set(name, { value, where: name })
    else if (variable.kind === 'config') entries.set(variable.key, { value, where: name })
    else {
      const path = `${secretsDirectory}/${value}`
      try {
        const text = variable.kind === 'secretPath' ? path : readText(path).replace(/[\r\n]+$/, '')
        entries.set(variable.key, { value: text, where: name })
      } catch (error) {
        problems.push(`${name}: cannot read ${path}: ${messageOf(error)}`)
      }
    }
  }
  const isBitnami = Object.keys(environment).some((name) => name.startsWith(bitnamiPrefix))
  const zooKeeper = irrelevant.find((name) => name.endsWith('_ZOOKEEPER_CONNECT'))
  if (zooKeeper !== undefined && isOneOfSeveralBrokers(entries, isBitnami ? 1 : 3))
    problems.push(
      `${zooKeeper}: Samsa does not use ZooKeeper, so this broker would not find the other brokers; ` +
        'list all of them in KAFKA_CONTROLLER_QUORUM_VOTERS, with an unused port, such as 1@kafka1:9099,2@kafka2:9099,3@kafka3:9099',
    )
  if (problems.length > 0) throw new ConfigError(problems)
  // Only Apache's image advertises localhost by default, and that default works only for a single node.
  deriveListeners(entries, legacy, isBitnami || listsQuorum(entries) ? '' : 'localhost')
  addPeerListener(entries)
  translateValues(entries)
  // Default to the data directory of the image that Samsa replaces, because existing volumes are mounted there.
  const dataDir = isBitnami ? '/bitnami/kafka/data' : '/var/lib/kafka/data'
  if (!entries.has('log.dir')) entries.set('log.dir', imageDefault(dataDir))
  if (isBitnami && !entries.has('ssl.client.auth')) entries.set('ssl.client.auth', imageDefault('required'))
  return { entries, irrelevant, unknown }
}

/** Adds the names of the variables to a config error that mentions only their keys. */
export function withVariableNames(problem: string, entries: ReadonlyMap<string, ConfigEntry>): string {
  const words = new Set(problem.match(/[\w-]+(?:\.[\w-]+)*/g))
  const names = [...entries]
    .filter(([key, { where }]) => words.has(key) && /^[A-Z][A-Z\d_]*$/.test(where) && !words.has(where))
    .map(([, { where }]) => where)
  return names.length === 0 ? problem : `${problem} (from ${[...new Set(names)].join(', ')})`
}

/** Returns the variables in order of increasing precedence. */
function variablesOf(environment: Environment): (readonly [string, string])[] {
  const all = Object.keys(environment)
    .sort()
    .map((name) => [name, environment[name] ?? ''] as const)
  const isBitnami = ([name]: readonly [string, string]): boolean => name.startsWith(bitnamiPrefix)
  return [...all.filter((variable) => !isBitnami(variable)), ...all.filter(isBitnami)]
}

function listsQuorum(entries: Entries): boolean {
  return entries.has('controller.quorum.voters') || entries.has('controller.quorum.bootstrap.servers')
}

function nodeIdIn(entries: Entries): number | undefined {
  const entry = entries.get('node.id') ?? entries.get('broker.id')
  return entry === undefined ? undefined : Number(entry.value)
}

/**
 * Whether the config looks like that of one of several brokers in a ZooKeeper cluster. Without ZooKeeper, these brokers
 * cannot find each other, and each would become a separate cluster. `offsetsReplicas` is the image's default
 * replication factor for `__consumer_offsets`.
 */
function isOneOfSeveralBrokers(entries: Entries, offsetsReplicas: number): boolean {
  if (listsQuorum(entries)) return false
  const id = nodeIdIn(entries)
  const replicas = [...entries].flatMap(([key, { value }]) => (key.endsWith('.replication.factor') ? [+value] : []))
  if (id !== undefined && !entries.has('offsets.topic.replication.factor')) replicas.push(offsetsReplicas)
  // ZooKeeper clusters generate ids from 1001, so such an id does not indicate other brokers.
  return replicas.some((count) => count > 1) || (id !== undefined && id > 1 && id < 1000)
}

/** Sets `listeners`, if it is missing, to the advertised ports on all addresses. An empty host is the host name. */
function deriveListeners(entries: Entries, legacy: Entries, defaultHost: string): void {
  const port = legacy.get('KAFKA_PORT')?.value ?? '9092'
  const host = legacy.get('KAFKA_ADVERTISED_HOST_NAME')
  const advertised = entries.get('advertised.listeners')
  if (entries.has('listeners')) return
  if (advertised !== undefined) {
    const value = advertised.value.replace(/:\/\/(?:\[[^\]]*\]|[^:,]*):/g, '://0.0.0.0:')
    entries.set('listeners', { ...advertised, value })
    return
  }
  const advertisedPort = legacy.get('KAFKA_ADVERTISED_PORT')?.value ?? port
  entries.set('listeners', imageDefault(`PLAINTEXT://:${port}`))
  entries.set('advertised.listeners', {
    ...(host ?? imageDefault('')),
    value: `PLAINTEXT://${host?.value ?? defaultHost}:${advertisedPort}`,
  })
}

/**
 * Adds a peer listener at the node's address in `controller.quorum.voters`, so that the config of a ZooKeeper broker
 * needs no change other than that list.
 */
function addPeerListener(entries: Entries): void {
  const listeners = entries.get('listeners')
  const listed = parseVoters(splitList(entries.get('controller.quorum.voters')?.value ?? ''))
  if (listeners === undefined || listed.problem !== undefined || entries.has('process.roles')) return
  const port = parseAddress(listed.voters.find(({ id }) => id === nodeIdIn(entries))?.address ?? '')?.port
  const [name = 'CONTROLLER'] = splitList(entries.get('controller.listener.names')?.value ?? '')
  const exists = splitList(listeners.value).some((text) => text.toUpperCase().startsWith(`${name.toUpperCase()}:`))
  if (port !== undefined && !exists)
    entries.set('listeners', { ...listeners, value: `${listeners.value},${name}://:${port}` })
}

/** Replaces values that Kafka accepts with their equivalents in Samsa. */
function translateValues(entries: Entries): void {
  const authorizer = entries.get('authorizer.class.name')
  if (authorizer !== undefined && zooKeeperAuthorizers.includes(authorizer.value.trim()))
    entries.set('authorizer.class.name', { ...authorizer, value: standardAuthorizer })
  const clusterId = entries.get('cluster.id')
  // Kafka accepts any string as a cluster id. Hashing it gives all nodes the same valid id, so the hash function must
  // never change.
  if (clusterId !== undefined && !isClusterId(clusterId.value.trim())) {
    const hash = createHash('sha256').update(clusterId.value.trim()).digest().subarray(0, 16)
    entries.set('cluster.id', { ...clusterId, value: hash.toString('base64url') })
  }
}
