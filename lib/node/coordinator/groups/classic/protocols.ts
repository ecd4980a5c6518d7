/** Selection of the protocol that all members of a classic group support. */
import type { ClassicGroup, MemberProtocol } from './group.ts'

/** An empty buffer, used for missing metadata or a missing assignment. */
export const noBytes = Buffer.alloc(0)

/** Whether a member may join: it must have the group's protocol type, and a protocol that all members support. */
export function supportsProtocols(
  group: ClassicGroup,
  protocolType: string,
  protocols: readonly MemberProtocol[],
): boolean {
  if (group.state === 'Empty') return protocolType !== '' && protocols.length > 0
  if (group.protocolType !== protocolType) return false
  return protocols.some(({ name }) => group.isSupportedByAll(name))
}

/**
 * Selects the protocol by vote. Each member votes for the first of its protocols that all members support, and a tie
 * goes to the protocol that was voted for first. Returns undefined if the group has no members.
 */
export function selectProtocol(group: ClassicGroup): string | undefined {
  const votes = new Map<string, number>()
  for (const member of group.members.values()) {
    const vote = member.protocols.find(({ name }) => group.isSupportedByAll(name))
    if (vote) votes.set(vote.name, (votes.get(vote.name) ?? 0) + 1)
  }
  let chosen: string | undefined
  for (const [name, count] of votes) if (chosen === undefined || count > (votes.get(chosen) ?? 0)) chosen = name
  return chosen
}

/** Whether a member rejoins with the same protocols and metadata. */
export function isSameProtocols(before: readonly MemberProtocol[], now: readonly MemberProtocol[]): boolean {
  return (
    before.length === now.length &&
    before.every((protocol, i) => protocol.name === now[i]?.name && protocol.metadata.equals(now[i].metadata))
  )
}
