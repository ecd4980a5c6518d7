/** Parses `--dependency`, and starts its proxies. Messages omit connection strings, which may contain passwords. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { formatAddress } from '../../../common/address.ts'
import { messageOf } from '../../../common/errors.ts'
import { systemCode, usageFailure } from '../../common/failure.ts'
import { freePort, host } from '../../local-cluster/port-search.ts'
import { type ConnectionString, parseConnectionString } from './dependency-address.ts'
import { DependencyProxy } from './dependency-proxy.ts'

/** A dependency, named after the environment variable in which the application expects its connection string. */
export interface NamedDependency extends ConnectionString {
  readonly name: string
  readonly text: string
}

/** Parses `NAME=ADDRESS`, or the `NAME` of a variable that is set. Throws Failure. */
export function parseDependencies(options: readonly string[]): readonly NamedDependency[] {
  const advice =
    'Use a URL, HOST:PORT or "host=HOST port=PORT", as in --dependency DATABASE_URL=postgres://localhost:5432/shop.'
  const names = new Set<string>()
  return options.map((option) => {
    const [, name, text = process.env[name ?? '']] = /^([A-Za-z_]\w*)(?:=(.*))?$/.exec(option) ?? []
    if (name === undefined)
      throw usageFailure('--dependency must start with the name of an environment variable.', advice)
    if (names.has(name)) throw usageFailure(`--dependency ${name} is given twice.`)
    names.add(name)
    if (text === undefined)
      throw usageFailure(`--dependency ${name} has no address, and the variable is not set.`, advice)
    const parsed = parseConnectionString(text)
    if (parsed === undefined)
      throw usageFailure(`--dependency ${name} does not contain exactly one TCP address.`, advice)
    return { name, text, ...parsed }
  })
}

/** Throws Failure unless the dependency accepts connections. */
export async function requireReachable({ name, address }: NamedDependency): Promise<void> {
  const socket = connect(address)
  socket.setTimeout(5000, () => socket.destroy(new Error('timeout')))
  try {
    await once(socket, 'connect')
  } catch (error) {
    const reason = systemCode(error) ?? messageOf(error)
    throw usageFailure(
      `cannot connect to ${name} at ${formatAddress(address)}: ${reason}.`,
      'Start the dependency first.',
    )
  } finally {
    socket.destroy()
  }
}

/** Calls `use` with a proxy for each dependency, and with the variables that direct the application to the proxies. */
export async function withProxies<T>(
  dependencies: readonly NamedDependency[],
  use: (proxies: ReadonlyMap<string, DependencyProxy>, variables: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const proxies = new Map<string, DependencyProxy>()
  const variables: NodeJS.ProcessEnv = {}
  try {
    for (const { name, address: target, withAddress } of dependencies) {
      const address = { host, port: await freePort() }
      const proxy = new DependencyProxy(address, target)
      await proxy.listen()
      proxies.set(name, proxy)
      variables[name] = withAddress(address)
    }
    return await use(proxies, variables)
  } finally {
    await Promise.all([...proxies.values()].map((proxy) => proxy.refuse()))
  }
}
