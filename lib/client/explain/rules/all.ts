/** The list of rules that `samsa explain group` applies. */
import {
  beganAtEnd,
  beyondEnd,
  mayHaveBegunAtEnd,
  movesBackward,
  noOffsetYet,
  recordsRemoved,
  retentionTooShort,
  unsubscribedTopic,
} from './offsets.ts'
import { flapping, rejoining, restartLoop, scheduledJob } from './restarts.ts'
import type { Rule } from './rule.ts'
import { deadMember, neverCommits, noMembers, notCommitting, stuckRebalance, tooEarly, unassigned } from './stuck.ts'
import { backlog, idleMembers, throttled, withQuota } from './throughput.ts'
import { notReady, onceReady } from './topology.ts'
import {
  abortedTransactions,
  heldOffsets,
  noLeader,
  noSuchTopic,
  notAllowed,
  nothingToRead,
  openTransaction,
} from './waiting.ts'

/**
 * The rules in order of priority. A partition that one rule explains is not passed to later rules. Of the rules in one
 * inner list, only the first that applies is used, because the later ones would describe side effects of its cause.
 */
export const rules: readonly (readonly Rule[])[] = [
  [heldOffsets],
  [noLeader],
  [notAllowed],
  [notReady],
  [unsubscribedTopic],
  [beyondEnd],
  [recordsRemoved, retentionTooShort],
  [movesBackward],
  [beganAtEnd],
  [openTransaction],
  [throttled],
  [restartLoop, flapping, rejoining, deadMember, scheduledJob],
  [abortedTransactions],
  [tooEarly],
  [noMembers],
  [stuckRebalance],
  [unassigned],
  [noOffsetYet],
  [neverCommits],
  [withQuota(notCommitting)],
  [withQuota(backlog)],
  [noSuchTopic, nothingToRead, mayHaveBegunAtEnd].map(onceReady),
  [onceReady(idleMembers)],
]
