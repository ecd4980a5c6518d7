/** Normalizes client addresses for comparison with the hosts in ACLs. */

/**
 * Returns the canonical form of an IP address, so that an ACL applies however its host was written. IPv4-mapped
 * addresses become IPv4, and IPv6 addresses are shortened and lose their zone. Other strings are returned unchanged.
 */
export function canonicalHost(text: string): string {
  const url = `http://[${text.replace(/%.*/, '')}]`
  if (!URL.canParse(url)) return text
  const address = new URL(url).hostname.slice(1, -1)
  // The shortest form of an IPv4-mapped address has two hexadecimal groups after its prefix.
  const groups = /^::ffff:(\w+):(\w+)$/.exec(address)?.slice(1)
  const numbers = groups?.map((group) => Number.parseInt(group, 16))
  return numbers?.flatMap((number) => [number >> 8, number & 0xff]).join('.') ?? address
}
