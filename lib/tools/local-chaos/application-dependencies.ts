/** Parses `--dependency`, and starts its proxies. Messages omit connection strings, which may contain passwords. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { type Address, formatAddress, parseAddress } from '../../common/address.ts'
import { messageOf } from '../../common/errors.ts'
import { systemCode, usageFailure } from '../common/failure.ts'
import { freePort, host } from '../local-cluster/port-search.ts'
import { parseConnectionString } from './dependency-address.ts'
import { DependencyProxy } from './dependency-proxy.ts'

/** A dependency, named after the environment variable in which the application expects its address or its host. */
export interface NamedDependency {
  readonly name: string
  readonly address: Address
  /** The variables with the real address. */
  readonly variables: NodeJS.ProcessEnv
  /** Returns the variables with another address. */
  readonly variablesFor: (address: Address) => NodeJS.ProcessEnv
}

const advice = [
  'Use a URL, HOST:PORT or "host=HOST port=PORT", as in --dependency DATABASE_URL=postgres://localhost:5432/shop.',
  'If the host and the port are separate variables, use --dependency DB_HOST,DB_PORT=localhost:5432.',
].join('\n')

/** Parses `NAME=ADDRESS` and `HOST_NAME,PORT_NAME=HOST:PORT`. Without an address, the variables must be set. */
export function parseDependencies(options: readonly string[]): readonly NamedDependency[] {
  const names = new Set<string>()
  return options.map((option) => {
    const [, name, portName, text] = /^([A-Za-z_]\w*)(?:,([A-Za-z_]\w*))?(?:=(.*))?$/.exec(option) ?? []
    if (name === undefined)
      throw usageFailure('--dependency must start with the name of an environment variable.', advice)
    for (const variable of portName === undefined ? [name] : [name, portName]) {
      if (names.has(variable)) throw usageFailure(`--dependency ${variable} is given twice.`)
      names.add(variable)
      if ((text ?? process.env[variable]) === undefined)
        throw usageFailure(`--dependency ${variable} has no address, and the variable is not set.`, advice)
    }
    const dependency = portName === undefined ? inOneVariable(name, text) : inTwoVariables(name, portName, text)
    if (dependency === undefined)
      throw usageFailure(`--dependency ${name} does not contain exactly one TCP address.`, advice)
    return dependency
  })
}

function inOneVariable(name: string, text = process.env[name] ?? ''): NamedDependency | undefined {
  const parsed = parseConnectionString(text)
  if (parsed === undefined) return undefined
  const variablesFor = (address: Address) => ({ [name]: parsed.withAddress(address) })
  return { name, address: parsed.address, variables: { [name]: text }, variablesFor }
}

function inTwoVariables(name: string, portName: string, text: string | undefined): NamedDependency | undefined {
  const current = { host: process.env[name] ?? '', port: Number(process.env[portName]) }
  const address = parseAddress(text ?? formatAddress(current))
  const variablesFor = (other: Address) => ({ [name]: other.host, [portName]: String(other.port) })
  return address && { name, address, variables: variablesFor(address), variablesFor }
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
    for (const { name, address: target, variablesFor } of dependencies) {
      const address = { host, port: await freePort() }
      const proxy = new DependencyProxy(address, target)
      await proxy.listen()
      proxies.set(name, proxy)
      Object.assign(variables, variablesFor(address))
    }
    return await use(proxies, variables)
  } finally {
    await Promise.all([...proxies.values()].map((proxy) => proxy.refuse()))
  }
}
