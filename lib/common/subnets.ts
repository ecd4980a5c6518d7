/** IP addresses and subnets in CIDR notation, as the hosts of ACLs. */

/** The leading bits of an address as binary digits, after a letter for its family. */
export type Bits = string

/** Returns all bits of an IPv4 or IPv6 address, or undefined for any other string. */
export function addressBits(text: string): Bits | undefined {
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const bytes = text.split('.').map(Number)
    return bytes.some((byte) => byte > 255) ? undefined : `a${binary(bytes, 8)}`
  }
  const url = `http://[${text}]`
  if (!/^[\da-f:.]+$/i.test(text) || !URL.canParse(url)) return undefined
  const [head = [], tail = []] = new URL(url).hostname
    .slice(1, -1)
    .split('::')
    .map((half) => (half === '' ? [] : half.split(':').map((group) => Number.parseInt(group, 16))))
  return `b${binary([...head, ...Array<number>(8 - head.length - tail.length).fill(0), ...tail], 16)}`
}

function binary(numbers: readonly number[], width: number): string {
  return numbers.map((number) => number.toString(2).padStart(width, '0')).join('')
}

/** Clients with such IPv6 addresses count as IPv4 clients. */
const mappedPrefix: Bits = `b${binary([0, 0, 0, 0, 0, 0xffff], 16)}`

/** Returns the bits with which all addresses of a subnet start, or undefined if `text` is not a valid subnet. */
export function subnetBits(text: string): Bits | undefined {
  const [, address, length] = /^(.+)\/(\d{1,3})$/.exec(text) ?? []
  const bits = address === undefined ? undefined : addressBits(address)
  if (bits === undefined || bits.startsWith(mappedPrefix) || Number(length) >= bits.length) return undefined
  return bits.slice(0, 1 + Number(length))
}
