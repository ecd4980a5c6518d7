/** Creates a `Cluster` from the options of a public client. */
import { systemClock, systemRandom } from '../../common/system-deps.ts'
import { parseBootstrap } from '../bootstrap.ts'
import { Cluster } from '../cluster.ts'
import { loginOf } from '../sasl.ts'
import type { ClientDeps, Connect } from '../deps.ts'
import { connectorWithTls, connectTcp } from '../tcp.ts'
import type { ClientOptions } from './client-options.ts'

/** TLS and SASL options. */
export type SecurityOptions = Pick<ClientOptions, 'ssl' | 'sasl'>

/** Returns the production dependencies of a client. Throws a Node.js error if a key or certificate is invalid. */
export function clientDeps({ ssl = false, sasl }: SecurityOptions = {}): ClientDeps {
  const connect = ssl === false ? connectTcp : connectorWithTls(ssl === true ? {} : ssl)
  const login = sasl === undefined ? undefined : loginOf(sasl, systemRandom)
  return { connect, clock: systemClock, random: systemRandom, login }
}

/**
 * Creates a cluster whose connections do not keep the process alive; `Lifetime.during` does that when needed. Throws
 * TypeError if an address is invalid.
 */
export function openCluster(options: ClientOptions, allowAutoTopicCreation = false): Cluster {
  const { bootstrapServers } = options
  const bootstrap = parseBootstrap(typeof bootstrapServers === 'string' ? bootstrapServers : bootstrapServers.join(','))
  if (typeof bootstrap === 'string') throw new TypeError(`bootstrapServers: ${bootstrap}`)
  const deps = clientDeps(options)
  const connect: Connect = (address, listener) => {
    const channel = deps.connect(address, listener)
    channel.unref?.()
    return channel
  }
  return new Cluster({ ...omitUndefined(options), bootstrap, allowAutoTopicCreation }, { ...deps, connect })
}

/** Removes properties whose value is undefined, so that they do not override defaults. */
export function omitUndefined<T extends object>(options: T): { [Name in keyof T]: Exclude<T[Name], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as {
    [Name in keyof T]: Exclude<T[Name], undefined>
  }
}
