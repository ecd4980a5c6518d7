/** The list of rules that `samsa explain group` applies. */
import type { Cause } from '../finding.ts'
import {
  handlerTooSlow,
  poisonPill,
  noMembers,
  deadMember,
  rebalances,
  unassigned,
  memberDoesNotCommit,
  idleMembers,
} from './members.ts'
import { quotaReached, slower } from './throughput.ts'
import { recordsRemoved, beganAtEnd, noOffsetYet } from './start.ts'
import { heldOffsets, noLeader, notAllowed, noSuchTopic, openTransaction } from './waiting.ts'
import type { Rule } from './rule.ts'

/** The rules in order of priority. A partition that one rule explains is not passed to later rules. */
export const rules: readonly Rule[] = [
  heldOffsets,
  noLeader,
  notAllowed,
  poisonPill,
  handlerTooSlow,
  noMembers,
  rebalances,
  deadMember,
  recordsRemoved,
  openTransaction,
  unassigned,
  beganAtEnd,
  noOffsetYet,
  memberDoesNotCommit,
  quotaReached,
  slower,
  noSuchTopic,
  idleMembers,
]

/** Causes that are often side effects of another cause. They are omitted if an earlier rule found something. */
export const symptoms: ReadonlySet<Cause> = new Set<Cause>(['rebalances', 'dead member', 'no members'])
