/** The record with which a new leader of the quorum names itself, and the reason for its election. */
import type { NodeId } from '../../common/ids.ts'
import type { ExtensionRecord, MetadataRecord } from './records.ts'

/** An election as its winner has observed it. The winner may have had no leader since it started. */
export interface ElectionNote {
  readonly nodeId: NodeId
  readonly previousNodeId: NodeId | null
  readonly reason: string
}

const name = 'samsa.election'

/** Encodes an election. */
export function electionRecord({ nodeId, previousNodeId, reason }: ElectionNote): ExtensionRecord {
  return { type: 'extension', name, value: `${nodeId} ${previousNodeId ?? -1} ${reason}` }
}

/** Returns the election in the first entry of an epoch. Releases up to 0.8.0 write none. */
export function electionIn(records: readonly MetadataRecord[]): ElectionNote | undefined {
  const record = records.find((other): other is ExtensionRecord => other.type === 'extension' && other.name === name)
  if (record === undefined) return undefined
  const [nodeId, previous, reason = ''] = record.value.split(' ')
  return { nodeId: Number(nodeId), previousNodeId: Number(previous) < 0 ? null : Number(previous), reason }
}
