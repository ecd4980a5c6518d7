/**
 * Implements `--advertise`, for clients that know this machine by another name, such as host.docker.internal. They get
 * their own ports, because a forwarded connection seems to be from a local client, which cannot resolve the name.
 */
import { isIP } from 'node:net'
import { formatAddress } from '../../common/address.ts'
import { usageFailure } from '../common/failure.ts'
import type { ClusterState, NodeState } from './cluster-state.ts'
import { checkHost, isLoopback } from './host-listeners.ts'
import { host as loopback, PortSearch } from './port-search.ts'

type Layout = Pick<ClusterState, 'advertise' | 'host' | 'nodes' | 'secure'>

/** The value of `--advertise` that removes the name from an existing cluster. */
const noName = 'none'
const listenerName = 'ADVERTISED'
/** The preferred offsets from a node's client port. */
const distances = { client: 250, registry: 750 }

/** Throws Failure unless the values of `--host` and `--advertise` can be used. */
export async function checkAddresses({ host, advertise }: Pick<Layout, 'advertise' | 'host'>): Promise<void> {
  if (host !== undefined) await checkHost(host)
  if (advertise === undefined) return
  if (['0.0.0.0', '::'].includes(advertise) || (isIP(advertise) === 0 && !/^\w[\w.-]*$/.test(advertise)))
    throw usageFailure(
      `"${advertise}" cannot be advertised.`,
      'Use a host name or an address without a port, such as host.docker.internal.',
    )
}

/** Returns the name that a cluster advertises after `--advertise` was given or omitted. */
export function advertisedName(given: string | undefined, before?: string): string | undefined {
  return given === noName ? undefined : (given ?? before)
}

/** Assigns ports to the brokers that are about to start. A broker keeps its ports while they are free. */
export async function withAdvertisedPorts<State extends Layout>(
  state: State,
  ids: readonly number[],
  choice: 'usual' | 'any' = 'usual',
  search = new PortSearch(),
): Promise<State> {
  if (state.advertise === undefined) return state
  const nodes: NodeState[] = []
  for (const node of state.nodes) {
    const { id, port, advertisedPorts: before } = node
    if (port === null || !ids.includes(id)) {
      nodes.push(node)
      continue
    }
    const take = (kind: keyof typeof distances): Promise<number> =>
      before === undefined
        ? search.takeNear(choice === 'any' ? 0 : port + distances[kind])
        : search.takeAgain(before[kind])
    nodes.push({ ...node, advertisedPorts: { client: await take('client'), registry: await take('registry') } })
  }
  return { ...state, nodes }
}

/** Returns the configs that change when the advertised listeners are added to a node's `configs`. */
export function advertisedConfigs(
  { advertise, host = loopback, secure }: Layout,
  { advertisedPorts: ports }: NodeState,
  configs: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  if (advertise === undefined || ports === undefined) return []
  const bound = isLoopback(host) ? loopback : host
  const append = (key: string, item: string) => [key, [configs.get(key) || [], item].flat().join()] as const
  const registry = `${secure === true ? 'https' : 'http'}://${formatAddress({ host: bound, port: ports.registry })}`
  return [
    append('listeners', `${listenerName}://${formatAddress({ host: bound, port: ports.client })}`),
    append('advertised.listeners', `${listenerName}://${formatAddress({ host: advertise, port: ports.client })}`),
    append('listener.security.protocol.map', `${listenerName}:${secure === true ? 'SASL_SSL' : 'PLAINTEXT'}`),
    append('samsa.http.allowed.hosts', advertise),
    ['samsa.schema.registry.listener', configs.get('samsa.schema.registry.listener') || registry],
  ]
}

/** Whether the cluster advertises an external IP address, but listens only on loopback. */
export function advertisesUnboundAddress({ advertise = '', host = loopback }: Layout): boolean {
  return isIP(advertise) !== 0 && !isLoopback(advertise) && isLoopback(host)
}
