/** Addresses as host:port, with brackets around IPv6: `localhost:9092`, `[::1]:9092`. */

/** A network address. An IPv6 host is stored without brackets. */
export interface Address {
  readonly host: string
  readonly port: number
}

/** An upper bound on the length of a DNS name. */
const maxHostLength = 255

/** Parses `host:port`. Returns undefined if the host or port is invalid. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([0-9A-Fa-f]*:[0-9A-Fa-f:.]*(?:%[\w.-]+)?)\]|([^\s:[\]/@,]+)):(\d{1,5})$/.exec(text)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  return host === undefined || host.length > maxHostLength || port < 1 || port > 65_535 ? undefined : { host, port }
}

/** Formats an address as `host:port`. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/**
 * Returns the TLS options that announce a host's name in the handshake (SNI), which Node.js does not do by itself.
 * Routers with several brokers behind one address need the name. RFC 6066 excludes IP addresses and a trailing dot.
 */
export function serverNameOptions(host: string): { readonly servername?: string } {
  return /:|^[\d.]*$/.test(host) ? {} : { servername: host.replace(/\.$/, '') }
}
