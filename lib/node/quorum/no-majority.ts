/** Explains why the metadata quorum is unavailable. */
import type { LocalQuorumStatus } from './types.ts'

/** Returns a message that lists the unreachable voters, or undefined if a majority is reachable. */
export function noMajority(voters: LocalQuorumStatus['voters']): string | undefined {
  const missing = voters.filter(({ reachable }) => !reachable)
  if (voters.length - missing.length > voters.length / 2 || missing.length === 0) return undefined
  const names = missing.map(({ id, address }) => `node ${id} (${address})`)
  const list = names.length === 1 ? `${names[0]} does` : `${names.slice(0, -1).join(', ')} and ${names.at(-1)} do`
  return `no majority of the voters is reachable: ${list} not answer`
}
