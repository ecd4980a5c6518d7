/** Describes nodes and messages in one line each, for scripts and for traces of the simulator. */
import { unreachable } from '../../lib/common/assert.ts'
import type { Log } from '../../raft/log.ts'
import type { Message } from '../../raft/messages.ts'
import type { VoterSet } from '../../raft/replica.ts'
import type { SimulatedNode } from './simulation/node.ts'

/** Formats the role, epoch, high watermark and log of a node. */
export function describeNode(node: SimulatedNode): string {
  const { raft } = node
  if (raft === undefined) return `${node.id} down`
  const { role, log } = raft
  const status = raft.status()
  const parts = [`${node.id} ${role.kind}`, `epoch=${status.epoch}`]
  if (role.kind === 'follower') parts.push(`of=${role.leader.id}`)
  if (role.kind === 'candidate' || role.kind === 'prospective') parts.push(`granted=${[...role.granted].join(',')}`)
  if (role.kind === 'leader' && role.transfer !== undefined) parts.push(`handing-to=${role.transfer.to.id}`)
  if (!status.isVoter) parts.push('observer')
  if (status.isRecovering) parts.push('recovering')
  if (status.isUnverified) parts.push('unverified')
  parts.push(`hw=${log.highWatermark}`, `log=${describeLog(log)}`)
  const ids = (voters: VoterSet): string => voters.map((voter) => voter.id).join(',')
  // The initial voters are omitted.
  if (log.voterSets.length > 2 || ids(log.voters) !== ids(node.disk.bootstrapVoters))
    parts.push(`voters=${ids(log.voters)}@${log.voterSet.offset}`)
  return parts.join(' ')
}

/**
 * Formats a log as the epoch of each entry, like the figures of the Raft paper. (N) marks a log that starts at offset
 * N, and | marks the end of the durable part.
 */
export function describeLog(log: Log): string {
  const words: string[] = []
  if (log.endOffset - log.startOffset > 40) {
    const runs = log.epochs
      .slice(log.startOffset, log.endOffset)
      .map(({ epoch, startOffset }) => `${epoch}@${startOffset}`)
    return `[(${log.startOffset}) ${runs.join(' ')} ..${log.endOffset}, durable ${log.durableEndOffset}]`
  }
  if (log.startOffset > 0) words.push(`(${log.startOffset})`)
  for (let offset = log.startOffset; offset < log.endOffset; offset++) {
    if (offset === log.durableEndOffset) words.push('|')
    words.push(String(log.epochs.epochAt(offset)))
  }
  return `[${words.join(' ')}]`
}

/** Formats the type and main fields of a message. */
export function describeMessage(message: Message): string {
  const head = `${message.type} epoch=${message.epoch}`
  switch (message.type) {
    case 'voteRequest':
      return `${head}${message.preVote ? ' pre' : ''} log=${message.position.offset}@${message.position.epoch}`
    case 'voteResponse':
      return `${head}${message.preVote ? ' pre' : ''} ${message.granted ? 'granted' : message.grantedUnverified === true ? 'granted unverified' : 'refused'}`
    case 'beginEpochRequest':
      return `${head} leader=${message.leader.id}`
    case 'beginEpochResponse':
      return `${head} leader=${message.leader?.id ?? 'none'}`
    case 'endEpochRequest':
      return `${head} successors=${message.successors.map((key) => key.id).join(',')}`
    case 'fetchRequest':
      return `${head} at=${message.position.offset}@${message.position.epoch}`
    case 'fetchResponse':
      return `${head} at=${message.position.offset}@${message.position.epoch} ${describeResult(message.result, message.leader?.id)}`
    case 'fetchSnapshotRequest':
      return `${head} snapshot=${message.snapshot.endOffset}@${message.snapshot.epoch} bytes=${message.bytePosition}`
    case 'fetchSnapshotResponse':
      return `${head} snapshot=${message.snapshot.endOffset}@${message.snapshot.epoch} bytes=${message.bytePosition} ${message.result.kind}`
    default:
      return unreachable(message)
  }
}

function describeResult(
  result: Extract<Message, { type: 'fetchResponse' }>['result'],
  leader: number | undefined,
): string {
  switch (result.kind) {
    case 'entries':
      return `entries=[${result.entries.from},${result.entries.to}) hw=${result.highWatermark ?? 'none'}`
    case 'diverging':
      return `diverging end=${result.endOffset}@${result.epoch}`
    case 'snapshot':
      return `snapshot=${result.snapshot.endOffset}@${result.snapshot.epoch}`
    case 'notLeader':
      return `notLeader leader=${leader ?? 'none'}`
    default:
      return unreachable(result)
  }
}
