/** The addresses that a node binds and advertises, and the error messages for addresses that it cannot bind. */
import { type Address, parseAddress } from '../../../common/address.ts'
import { messageOf } from '../../../common/errors.ts'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { isLoopback, isWildcard, type ListenerAddress } from '../../../config/listeners.ts'
import { parseVoters } from '../../../config/quorum-addresses.ts'
import {
  type BrokerConfig,
  interBrokerListener,
  listenersOf,
  nodeIdOf,
  type NodeListeners,
} from '../../../config/resolve.ts'
import type { Endpoint } from '../../metadata/records.ts'
import { ownerOfPort } from '../../../platform/port-owner.ts'
import { deniedPortReason } from '../../../platform/ports.ts'
import { StartError } from '../../../common/start-error.ts'

/** Returns the host to bind. 'localhost' could resolve to ::1 only, which would refuse IPv4 clients. */
export function bindHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host
}

/** Returns the advertised address of a listener. It defaults to the listener's own host and the port that was bound. */
export function endpointFor(
  { name, host }: ListenerAddress,
  port: number,
  advertised: readonly ListenerAddress[],
): Endpoint {
  const explicit = advertised.find((candidate) => candidate.name === name)
  const advertisedHost = (explicit?.host ?? '') || host
  return {
    listener: name,
    host: isWildcard(advertisedHost) ? hostname() : advertisedHost,
    port: (explicit?.port ?? 0) || port,
  }
}

/**
 * Returns the address at which other nodes reach the peer listener, which was bound to `port`. The machine's host name
 * is the last resort, because in a container usually only the container itself can resolve it.
 */
export function peerEndpoint(config: BrokerConfig, listener: ListenerAddress, port: number): Address {
  const { client, advertised } = listenersOf(config)
  const advertisedHostOf = (name: string | undefined): string =>
    advertised.find((candidate) => candidate.name === name)?.host ?? ''
  if (advertisedHostOf(listener.name) !== '') return endpointFor(listener, port, advertised)
  const listed = listedAddress(config)
  if (listed !== undefined && canLeadTo(listed, listener)) return listed
  const brokerHost = advertisedHostOf(interBrokerListener(config, client)?.name)
  const usesBrokerHost = isWildcard(listener.host) && !isLoopback({ host: brokerHost })
  return endpointFor(usesBrokerHost ? { ...listener, host: brokerHost } : listener, port, advertised)
}

/** Returns this node's address in `controller.quorum.voters`, if other nodes can use it. */
function listedAddress(config: BrokerConfig): Address | undefined {
  const listed = parseVoters(config['controller.quorum.voters'])
  const voters = listed.problem === undefined ? listed.voters : []
  const address = parseAddress(voters.find(({ id }) => id === nodeIdOf(config))?.address ?? '')
  if (address === undefined || isWildcard(address.host)) return undefined
  // A single voter often lists itself as localhost, although brokers on other machines know it by another name.
  return voters.length === 1 && isLoopback(address) ? undefined : address
}

/**
 * Whether connections to an address can arrive at the listener. If the listener is bound to another IP address or port,
 * the node has moved and the voter list is outdated.
 */
function canLeadTo(address: Address, { host, port }: ListenerAddress): boolean {
  if (isWildcard(host)) return port !== 0
  return port === address.port && isIP(address.host) === 0 && !isLoopback(address)
}

/** Creates the error for a failed bind, including the process that uses the port if the system reveals it. */
export async function bindProblem({ name, host, port }: ListenerAddress, error: unknown): Promise<StartError> {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  const address = `${host === '' ? '*' : host}:${port}`
  const options = { cause: error }
  switch (code) {
    case 'EADDRINUSE': {
      const owner = await ownerOfPort(port)
      const by = owner === undefined ? '' : ` by process ${owner.pid} (${owner.command})`
      const stop = owner === undefined ? 'Stop the process that uses it' : `Stop process ${owner.pid}`
      return new StartError(
        `port ${port} for listener ${name} is already in use${by}.\n  ${stop}, or choose another port (listeners=${name}://${host}:PORT).`,
        options,
      )
    }
    case 'EACCES':
      return new StartError(
        `listener ${name} cannot bind port ${port}: ${deniedPortReason}.\n  Choose another port.`,
        options,
      )
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return new StartError(
        `listener ${name} cannot bind ${address}: this machine has no such address.\n  Check the host in listeners.`,
        options,
      )
    default:
      return new StartError(`listener ${name} cannot bind ${address}: ${messageOf(error)}.`, options)
  }
}

/** Returns the client listeners. Throws StartError if there are none. */
export function clientListeners({ client }: NodeListeners): readonly ListenerAddress[] {
  if (client.length === 0)
    throw new StartError(
      'no listener for clients is configured.\n  Add one to listeners, such as PLAINTEXT://localhost:9092.',
    )
  return client
}
