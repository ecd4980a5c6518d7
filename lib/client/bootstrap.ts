/** Parses bootstrap servers: `host:port,host:port`. */
import type { Address } from '../common/address.ts'

/** Kafka's default port, used for addresses that do not specify one. */
export const defaultPort = 9092

/** Returns the addresses, or an error message if the list is invalid. */
export function parseBootstrap(text: string): readonly Address[] | string {
  const addresses: Address[] = []
  for (const part of text.split(',')) {
    const entry = part.trim()
    if (entry === '') continue
    const match = /^(?:[A-Za-z_]+:\/\/)?(?:\[([0-9A-Fa-f:.%]+)\]|([^\s:/[\]]+))(?::(\d{1,5}))?$/.exec(entry)
    const host = match?.[1] ?? match?.[2]
    if (host === undefined) return `"${entry}" is not a valid address: expected HOST:PORT, separated by commas.`
    const port = match?.[3] === undefined ? defaultPort : Number(match[3])
    if (port < 1 || port > 65535) return `"${entry}" has port ${port}: expected 1 to 65535.`
    addresses.push({ host, port })
  }
  return addresses.length === 0 ? 'No address given: expected HOST:PORT.' : addresses
}
