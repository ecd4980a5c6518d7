/** Normalizes client addresses for comparison with the hosts in ACLs. */

/**
 * Returns the canonical form of an IP address, so that an ACL applies however its host was written. IPv4-mapped
 * addresses become IPv4, and IPv6 addresses are shortened and lose their zone. Other strings are returned unchanged.
 */
export function canonicalHost(text: string): string {
  if (!text.includes(':')) return text
  const address = text.replace(/%.*$/, '').toLowerCase()
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(address)?.[1]
  if (mapped !== undefined) return mapped
  return URL.canParse(`http://[${address}]`) ? new URL(`http://[${address}]`).hostname.slice(1, -1) : text
}
