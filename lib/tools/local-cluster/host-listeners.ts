/**
 * Implements `--host`, which adds listeners for clients on other machines or in containers. Each address gets its own
 * listener, so that a broker advertises the address that the client connected to. Local commands still use loopback.
 */
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { formatAddress } from '../../common/address.ts'
import { usageFailure } from '../common/failure.ts'
import { host as loopback, tryListen } from './port-search.ts'

/** The `--host` value that selects every address of this machine. */
const anyAddress = '0.0.0.0'

/** Returns the external IPv4 addresses of this machine. */
export function ownAddresses(
  interfaces: Readonly<Record<string, NetworkInterfaceInfo[] | undefined>> = networkInterfaces(),
): readonly string[] {
  return Object.values(interfaces).flatMap((addresses = []) =>
    addresses.filter(({ family, internal }) => family === 'IPv4' && !internal).map(({ address }) => address),
  )
}

/** Throws Failure if this machine does not have the address. */
export async function checkHost(host: string): Promise<void> {
  if (isLoopback(host) || host === anyAddress || typeof (await tryListen(0, host)) === 'number') return
  const own = [...ownAddresses(), `${anyAddress} for all of its addresses`]
  throw usageFailure(
    `this machine has no address "${host}".`,
    `Use ${own.join(', or ')}.\n--host localhost removes an earlier address, and --advertise takes a name that only containers know.`,
  )
}

/** Returns the names and addresses of the listeners that a node has in addition to its loopback listener. */
export function hostListeners(
  host: string | undefined,
  port: number,
): readonly { readonly name: string; readonly address: string }[] {
  if (host === undefined || isLoopback(host)) return []
  return (host === anyAddress ? ownAddresses() : [host]).map((listenerHost, index) => ({
    name: index === 0 ? 'HOST' : `HOST${index + 1}`,
    address: formatAddress({ host: listenerHost, port }),
  }))
}

/** Whether this `--host` value is reachable only from this machine. */
export function isLoopback(host: string): boolean {
  return host === loopback || host === 'localhost'
}
