/** Finds the address in a connection string, so that it can be replaced with the address of a proxy. */
import { type Address, formatAddress, parseAddress } from '../../common/address.ts'

/** A connection string that contains one TCP address. */
export interface ConnectionString {
  readonly address: Address
  /** Returns the same string with another address. */
  readonly withAddress: (address: Address) => string
}

const defaultPorts: Readonly<Record<string, number>> = {
  http: 80,
  https: 443,
  postgres: 5432,
  postgresql: 5432,
  mysql: 3306,
  mariadb: 3306,
  redis: 6379,
  mongodb: 27_017,
  amqp: 5672,
}

/** The formats, as the text before the address, the address and the rest: a URL, Go's MySQL DSN, and `host:port`. */
const formats = [/^([\w:+.-]+:\/\/(?:[^/?#]*@)?)([^/?#;]*)(.*)$/, /^(.*\btcp\()([^)]*)(.*)$/, /^()([^\s=]+)()$/]

/** Parses a connection string. Returns undefined unless it has exactly one TCP address. */
export function parseConnectionString(text: string): ConnectionString | undefined {
  const [, before, authority = '', after] = formats.map((format) => format.exec(text)).find(Boolean) ?? []
  if (before === undefined) return parseKeywords(text)
  const [, scheme = ''] = /^(?:jdbc:)?([a-z]+)(?:\+(?!srv)\w+)?:\/\//.exec(before) ?? []
  const address = parseAddress(authority) ?? parseAddress(`${authority}:${defaultPorts[scheme]}`)
  return address && { address, withAddress: (other) => `${before}${formatAddress(other)}${after}` }
}

/** Parses `host=… port=…`, as libpq and ADO.NET write it. */
function parseKeywords(text: string): ConnectionString | undefined {
  const [hostPattern, portPattern] = [/(?<=(?:^|[\s;])(?:host|server)=)[^\s;]+/i, /(?<=(?:^|[\s;])port=)\d+/i]
  const address = parseAddress(
    formatAddress({ host: hostPattern.exec(text)?.[0] ?? '', port: Number(portPattern.exec(text)?.[0]) }),
  )
  return (
    address && {
      address,
      withAddress: ({ host, port }) => text.replace(hostPattern, host).replace(portPattern, String(port)),
    }
  )
}
