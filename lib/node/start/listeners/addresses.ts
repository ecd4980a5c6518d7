/** The addresses that a node binds and advertises, and the error messages for addresses that it cannot bind. */
import { messageOf } from '../../../common/errors.ts'
import { hostname } from 'node:os'
import type { ListenerAddress } from '../../../config/listeners.ts'
import type { NodeListeners } from '../../../config/resolve.ts'
import type { Endpoint } from '../../metadata/records.ts'
import { ownerOfPort } from '../process/port-owner.ts'
import { StartError } from '../types.ts'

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
  const isWildcard = advertisedHost === '' || advertisedHost === '0.0.0.0' || advertisedHost === '::'
  return { listener: name, host: isWildcard ? hostname() : advertisedHost, port: (explicit?.port ?? 0) || port }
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
        `listener ${name} cannot bind port ${port}: ports below 1024 need special permissions.\n  Choose another port.`,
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
