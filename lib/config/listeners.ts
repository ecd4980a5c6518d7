/**
 * Parses listeners in Kafka's format: a comma-separated list of NAME://host:port. Several names may use the same
 * security protocol.
 */

/** An entry of `listeners` or `advertised.listeners`. */
export interface ListenerAddress {
  /** The name in upper case, as in `listener.security.protocol.map`. */
  readonly name: string
  /** An empty host means all addresses of the machine. IPv6 addresses have no brackets. */
  readonly host: string
  /** The port, or 0 for any free port. */
  readonly port: number
}

/** The parsed listeners, or an error message. */
export type ParsedListeners =
  | { readonly listeners: readonly ListenerAddress[]; readonly problem?: undefined }
  | { readonly problem: string }

/** Parses the entries of a listener list, and rejects duplicate names. */
export function parseListeners(texts: readonly string[]): ParsedListeners {
  const listeners: ListenerAddress[] = []
  for (const text of texts) {
    const match = /^([A-Za-z0-9_.-]+):\/\/(\[[0-9a-fA-F:.%\w]*\]|[^:[\]/\s]*):(\d{1,5})\/?$/.exec(text)
    if (match === null) return { problem: `"${text}" is not a listener; use PLAINTEXT://host:port` }
    const [, name = '', host = '', port = ''] = match
    if (Number(port) > 65535) return { problem: `"${text}" has port ${port}; the maximum is 65535` }
    listeners.push({ name: name.toUpperCase(), host: host.replace(/^\[|\]$/g, ''), port: Number(port) })
  }
  const problem = duplicateName(listeners)
  return problem === undefined ? { listeners } : { problem }
}

/** Returns an error if two listeners have the same name. */
function duplicateName(listeners: readonly ListenerAddress[]): string | undefined {
  const names = listeners.map(({ name }) => name)
  const twice = names.find((name, i) => names.indexOf(name) < i)
  return twice === undefined ? undefined : `two listeners are named ${twice}`
}

/** Returns an error if two listeners would bind the same address. Advertised addresses do not have to be unique. */
export function duplicateAddress(listeners: readonly ListenerAddress[]): string | undefined {
  for (const [i, listener] of listeners.entries()) {
    const other = listeners
      .slice(0, i)
      .find(({ host, port }) => port !== 0 && port === listener.port && host === listener.host)
    if (other !== undefined) return `${other.name} and ${listener.name} have the same address`
  }
  return undefined
}

/** Parses `listener.security.protocol.map`. */
export function parseProtocolMap(texts: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    texts.map((text) => {
      const [name = '', protocol = ''] = text.split(':')
      return [name.trim().toUpperCase(), protocol.trim().toUpperCase()]
    }),
  )
}

/** Whether this is the name of an HTTP listener, whose address is not advertised to Kafka clients. */
export function isHttpListener(name: string): boolean {
  return name === 'HTTP' || name === 'HTTPS'
}

/** Whether a listener with this host accepts connections on all addresses of the machine. */
export function isWildcard(host: string): boolean {
  return host === '' || host === '0.0.0.0' || host === '::'
}

/** Whether the address is reachable only from the local machine. */
export function isLoopback({ host }: Pick<ListenerAddress, 'host'>): boolean {
  return /^(localhost|127\.[\d.]+|::1)$/.test(host)
}
