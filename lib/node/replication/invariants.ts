/**
 * Checks the invariants of one replica after every call. The simulator checks the invariants between replicas. This
 * code runs for every batch, so messages are built only on failure. Without the tag `String.raw`, V8 would convert a
 * number that two messages share before it tests their conditions.
 */
import { AssertionError } from '../../common/assert.ts'
import { maximalIsr } from './isr.ts'
import { heldEndOffset, type Effect, type Leader, type State } from './state.ts'

/** Returns the effects of a call. Throws AssertionError if the call has violated an invariant. */
export function checked(state: State, effects: readonly Effect[]): readonly Effect[] {
  const { log, highWatermark, role } = state
  if (state.truncating !== undefined) return effects
  const held = Math.max(heldEndOffset(state), log.logStartOffset)
  if (log.logStartOffset > highWatermark)
    fail(String.raw`high watermark ${highWatermark} below log start ${log.logStartOffset}`)
  if (highWatermark > held)
    fail(String.raw`high watermark ${highWatermark} is above the end offset of the held records, ${held}`)
  if (log.storedEndOffset > log.logEndOffset)
    fail(String.raw`stored end ${log.storedEndOffset} above the log end ${log.logEndOffset}`)
  if (role.kind !== 'idle' && (log.epochs.latest ?? -1) > role.leaderEpoch)
    fail(String.raw`record of epoch ${log.epochs.latest} in leader epoch ${role.leaderEpoch}`)
  if (role.kind === 'leader') checkLeader(state, role)
  return effects
}

function checkLeader({ self, log, replicas, partitionEpoch }: State, role: Leader): void {
  const { isr, followers } = role
  if (!isr.isr.includes(self)) fail('the leader is not in the ISR')
  if (isr.partitionEpoch > partitionEpoch) fail('the ISR is newer than the metadata')
  const maximal = maximalIsr(isr)
  for (const id of maximal) if (maximal.indexOf(id) !== maximal.lastIndexOf(id)) fail('a replica is in the ISR twice')
  if (isr.kind === 'pendingShrink' && isr.removed.includes(self)) fail('the leader removes itself from the ISR')
  for (const { id, heldEndOffset: held } of followers.values()) {
    if (id === self || !replicas.includes(id)) fail(String.raw`node ${id} is not a follower`)
    if (held > log.logEndOffset) fail(String.raw`node ${id} holds more records than the leader`)
  }
}

function fail(message: string): never {
  throw new AssertionError(message)
}
