/**
 * Selects the proxy of a request from the environment, with curl's conventions. The route never depends on a failure,
 * because a fallback would send the credentials and records of an internal server to the proxy.
 */
import { BlockList, isIP } from 'node:net'
import { HttpError } from './types.ts'

/** The port that curl assumes for an HTTP proxy. */
const defaultProxyPort = '1080'
const loopback = /^(127\.[\d.]+|0\.0\.0\.0|::1?|(.+\.)?localhost)$/

/** Returns the proxy for a URL, or undefined for a direct connection. Throws HttpError if the proxy is invalid. */
export function proxyFor(url: URL, env: NodeJS.ProcessEnv): URL | undefined {
  // Users opt in as they do in Node.js, because internal servers are often missing from NO_PROXY.
  if (env['NODE_USE_ENV_PROXY'] !== '1') return undefined
  const name = firstSet(env, [`${url.protocol.slice(0, -1)}_proxy`, 'all_proxy'])
  const host = url.hostname.replaceAll(/^\[|\]$|\.$/g, '')
  if (name === undefined || loopback.test(host)) return undefined
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  const exceptions = (env[firstSet(env, ['no_proxy']) ?? ''] ?? '').toLowerCase().split(/[,\s]+/)
  return exceptions.some((entry) => matches(entry, host, port)) ? undefined : parseProxy(name, env[name] ?? '')
}

function firstSet(env: NodeJS.ProcessEnv, names: readonly string[]): string | undefined {
  return names.flatMap((name) => [name, name.toUpperCase()]).find((name) => Boolean(env[name]))
}

/** Whether an entry of NO_PROXY covers a server. Unlike in curl, an entry may have a port or a leading `*.`. */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  const [, name = entry, entryPort = port] = /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? []
  if (entryPort !== port) return false
  if (isIP(host) !== 0) return isInSubnet(host, name)
  const domain = name.replaceAll(/^\*?\.|\.$/g, '')
  return host === domain || host.endsWith(`.${domain}`)
}

function isInSubnet(address: string, subnet: string): boolean {
  const [family, maxBits] = isIP(address) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const [, network = '', bits = maxBits] = /^([^/]*)(?:\/(\d+))?$/.exec(subnet) ?? []
  if (isIP(network) !== isIP(address) || Number(bits) > maxBits) return false
  const list = new BlockList()
  list.addSubnet(network, Number(bits), family)
  return list.check(address, family)
}

function parseProxy(variable: string, value: string): URL {
  const text = value.includes('://') ? value : `http://${value}`
  // The message omits the value, because it may contain a password.
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text))
    throw new HttpError(`${variable} must be HOST:PORT, or a URL that starts with http:// or https://`)
  const proxy = new URL(text)
  if (proxy.protocol === 'http:' && proxy.port === '' && !/:80(\/|$)/.test(text)) proxy.port = defaultProxyPort
  return proxy
}
