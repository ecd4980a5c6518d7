/** Addresses of the quorum: `controller.quorum.bootstrap.servers` and `controller.quorum.voters`. */
import { parseAddress } from '../common/address.ts'

/** An entry in the static voter list, which has no directory id. */
export interface ListedVoter {
  readonly id: number
  /** The voter's peer listener, as host:port. */
  readonly address: string
}

type ParsedServers =
  | { readonly servers: readonly string[]; readonly problem?: undefined }
  | { readonly problem: string }
type ParsedVoters =
  | { readonly voters: readonly ListedVoter[]; readonly problem?: undefined }
  | { readonly problem: string }

/** Parses addresses, or returns an error message. */
export function parseServers(texts: readonly string[]): ParsedServers {
  for (const text of texts)
    if (parseAddress(text) === undefined) return { problem: `"${text}" is not an address; use host:port` }
  return { servers: texts }
}

/** Parses voters, or returns an error message. */
export function parseVoters(texts: readonly string[]): ParsedVoters {
  const voters: ListedVoter[] = []
  for (const text of texts) {
    const [id = '', address = ''] = [text.slice(0, Math.max(0, text.indexOf('@'))), text.slice(text.indexOf('@') + 1)]
    if (!/^\d{1,9}$/.test(id) || parseAddress(address) === undefined)
      return { problem: `"${text}" is not a voter; use id@host:port` }
    if (voters.some((other) => other.id === Number(id))) return { problem: `two voters have the id ${id}` }
    voters.push({ id: Number(id), address: address })
  }
  return { voters }
}
