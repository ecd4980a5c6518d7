/**
 * Checks the invariants of one replica after every call. The simulator checks the invariants between replicas. This
 * code runs for every batch, so messages are built only on failure.
 */
import { AssertionError } from '../../common/assert.ts'
import { maximalIsr } from './isr.ts'
import { heldEndOffset, type Leader, type State } from './state.ts'

/** Throws AssertionError if an invariant is violated. */
export function checkInvariants(state: State): void {
  const { log, highWatermark, role } = state
  if (state.truncating !== undefined) return
  const held = Math.max(heldEndOffset(state), log.logStartOffset)
  if (log.logStartOffset > highWatermark) fail(`high watermark ${highWatermark} below log start ${log.logStartOffset}`)
  if (highWatermark > held) fail(`high watermark ${highWatermark} is above the end offset of the held records, ${held}`)
  if (log.storedEndOffset > log.logEndOffset)
    fail(`stored end ${log.storedEndOffset} above the log end ${log.logEndOffset}`)
  if (role.leaderEpoch !== -1 && (log.epochs.latest ?? -1) > role.leaderEpoch)
    fail(`record of epoch ${log.epochs.latest} in leader epoch ${role.leaderEpoch}`)
  if (role.kind === 'leader') checkLeader(state, role)
}

function checkLeader({ self, log, replicas, partitionEpoch }: State, role: Leader): void {
  const { isr, followers } = role
  if (!isr.isr.includes(self)) fail('the leader is not in the ISR')
  if (isr.partitionEpoch > partitionEpoch) fail('the ISR is newer than the metadata')
  const maximal = maximalIsr(isr)
  if (maximal.some((id, i) => maximal.indexOf(id) !== i)) fail('a replica is in the ISR twice')
  if (isr.kind === 'pendingShrink' && isr.removed.includes(self)) fail('the leader removes itself from the ISR')
  for (const { id, heldEndOffset: held } of followers.values()) {
    if (id === self || !replicas.includes(id)) fail(`node ${id} is not a follower`)
    if (held > log.logEndOffset) fail(`node ${id} holds more records than the leader`)
  }
}

function fail(message: string): never {
  throw new AssertionError(message)
}
