/**
 * Bugs that the simulator must detect. Each is a small source edit, applied while the core is bundled. The test fails
 * unless the text to replace occurs exactly once.
 */

/** One planted bug. */
export interface Mutant {
  readonly name: string
  /** Describes the bug, and where it has occurred. */
  readonly about: string
  /** The file to edit, relative to lib/node/replication. */
  readonly file: string
  /** Source strings that must each occur exactly once in the file, and their replacements. */
  readonly edits: readonly (readonly [find: string, replace: string])[]
  /** Whether to remove the rule that a replica joins the ISR only with a flushed log start, which masks this bug. */
  readonly joinsWithAnyStart?: true
  /** The first seed that detects it. */
  readonly killedBy: number
}

export const mutants: readonly Mutant[] = [
  {
    name: 'pending-expand-not-counted',
    killedBy: 46,
    about: 'the high watermark ignores replicas that may already be in the ISR (KIP-497)',
    file: 'isr.ts',
    edits: [['return [...state.isr, ...state.added.map((member) => member.id)]', 'return state.isr']],
  },
  {
    name: 'shrink-counted-early',
    killedBy: 1,
    about: 'a replica that is leaving the ISR no longer counts, although the controller may still elect it',
    file: 'isr.ts',
    edits: [
      [
        "    case 'committed':\n    case 'pendingShrink':\n      return state.isr\n",
        "    case 'committed':\n      return state.isr\n    case 'pendingShrink':\n      return state.isr.filter((id) => !state.removed.includes(id))\n",
      ],
    ],
  },
  {
    name: 'refusal-ends-expand',
    killedBy: 60,
    about:
      'after a refused expansion the replica no longer counts, although an older copy of the request may still be accepted',
    file: 'isr.ts',
    edits: [
      [
        "return { ...state, kind: 'withdrawing' }",
        "return { kind: 'committed', isr: state.isr, partitionEpoch: state.partitionEpoch }",
      ],
    ],
  },
  {
    name: 'isr-not-counted',
    killedBy: 1,
    about: 'the high watermark follows any one follower instead of the ISR',
    file: 'leader.ts',
    edits: [
      [
        'if (counts) offset = Math.min(offset, progress.heldEndOffset)',
        'if (counts && progress.heldEndOffset > state.highWatermark) offset = Math.min(offset, progress.heldEndOffset)',
      ],
    ],
  },
  {
    name: 'acknowledged-alone',
    killedBy: 1,
    about: 'the leader acknowledges what only it holds',
    file: 'leader.ts',
    edits: [['if (counts) offset =', 'if (counts && offset < 0) offset =']],
  },
  {
    name: 'no-min-isr',
    killedBy: 1,
    about: 'the high watermark moves below min.insync.replicas (KIP-966)',
    file: 'leader.ts',
    edits: [['if (isUnderMinIsr(state, role)) return\n', '']],
  },
  {
    name: 'leader-counts-unstored',
    killedBy: 2,
    about: 'the leader counts records that are only in memory',
    file: 'state.ts',
    edits: [['else state.lastHeldEndOffset = log.storedEndOffset', 'else state.lastHeldEndOffset = log.logEndOffset']],
  },
  {
    name: 'flush-not-waited-for',
    killedBy: 1,
    about: 'with log.flush.before.ack, records count before they are flushed',
    file: 'state.ts',
    edits: [['>= options.flushMessages', '>= options.flushMessages + 1e9']],
  },
  {
    name: 'flush-of-a-lost-branch',
    killedBy: 1,
    about: 'a flush that finishes after its records were replaced marks the new ones as flushed (etcd append ABA)',
    file: 'flushed-end.ts',
    edits: [['Math.min(mark.endOffset, lowest)', 'Math.max(mark.endOffset, 0 * lowest)']],
  },
  {
    name: 'reset-not-waited-for',
    joinsWithAnyStart: true,
    killedBy: 17,
    about: 'an emptied log counts from its new start before that is stored (found by the simulator)',
    file: 'state.ts',
    edits: [['if (pendingResets > 0)', 'if (pendingResets < 0)']],
  },
  {
    name: 'reset-not-flushed',
    joinsWithAnyStart: true,
    killedBy: 920,
    about: 'an emptied log counts from its new start before that is flushed (found by the simulator)',
    file: 'follower.ts',
    edits: [
      [
        'flushed.truncatedTo(wasReset ? 0 : log.logEndOffset)',
        'flushed.truncatedTo(wasReset ? log.logStartOffset : log.logEndOffset)',
      ],
    ],
  },
  {
    name: 'restart-not-flushed',
    killedBy: 94953,
    about: 'a restarted process counts from a log start that its predecessor had not flushed (found by the simulator)',
    file: 'state.ts',
    edits: [
      ['new FlushedEnd(0)', 'new FlushedEnd(0); flushed.flushed(flushed.mark(log.logStartOffset, log.logStartOffset))'],
    ],
  },
  {
    name: 'heard-start-counted',
    killedBy: 5,
    about: 'a deletion is confirmed when followers have received the new log start, before they have flushed it',
    file: 'follower-progress.ts',
    edits: [['position.heldStartOffset ?? position.logStartOffset', 'position.logStartOffset']],
  },
  {
    name: 'no-truncation',
    killedBy: 5,
    about: 'a follower with a diverging log gets the records after its offset',
    file: 'divergence.ts',
    edits: [
      [
        "end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset ? 'agrees' : end",
        "fetchOffset <= log.logEndOffset ? 'agrees' : end",
      ],
    ],
  },
  {
    name: 'truncation-to-high-watermark',
    killedBy: 484,
    about: 'a follower truncates to its high watermark, not to where the logs diverge (KIP-101)',
    file: 'follower.ts',
    edits: [
      [
        'truncate(state, truncation.kind, truncation.to, effects)',
        "truncate(state, 'truncate', Math.min(state.highWatermark, state.log.logEndOffset - 1), effects)",
      ],
    ],
  },
  {
    name: 'truncation-on-election',
    killedBy: 13,
    about: 'a follower of a new leader truncates to its high watermark at once (before KIP-101)',
    file: 'follower.ts',
    edits: [
      [
        "effects.push({ kind: 'role', role: 'follower', leaderEpoch }, { kind: 'fetch' })",
        "effects.push({ kind: 'role', role: 'follower', leaderEpoch })\n  if (state.log.logEndOffset > state.highWatermark) truncate(state, 'truncate', state.highWatermark, effects)\n  effects.push({ kind: 'fetch' })",
      ],
    ],
  },
  {
    name: 'truncation-by-leaders-end',
    killedBy: 92,
    about: 'a follower truncates where the epoch ends at the leader, whatever its own log has (KIP-279)',
    file: 'divergence.ts',
    edits: [['Math.min(ownEnd, end.endOffset) : ownEnd', 'end.endOffset : end.endOffset']],
  },
  {
    name: 'incomparable-agrees',
    joinsWithAnyStart: true,
    killedBy: 920,
    about: "a log that ends where the leader's remaining log starts counts as a prefix of it (found by the simulator)",
    file: 'divergence.ts',
    edits: [
      [
        "if (end === undefined) return 'incomparable'",
        "if (end === undefined) return fetchOffset <= log.logStartOffset ? 'agrees' : { epoch: lastFetchedEpoch, endOffset: log.logStartOffset }",
      ],
    ],
  },
  {
    name: 'diverging-fetch-counted',
    killedBy: 45,
    about: 'records of a diverging log count (KAFKA-13141)',
    file: 'leader.ts',
    edits: [
      [
        "if (checkPosition(state, role, from, brokerEpoch, position) !== 'agrees') return",
        "if (!['agrees', 'diverging'].includes(((v) => (typeof v === 'string' ? v : v.kind))(checkPosition(state, role, from, brokerEpoch, position))) || position.fetchOffset > state.log.logEndOffset) return",
      ],
    ],
  },
  {
    name: 'old-epoch-fetch-counted',
    killedBy: 4,
    about: 'a fetch of an earlier leader epoch counts (KIP-320)',
    file: 'leader.ts',
    edits: [["if (leaderEpoch < role.leaderEpoch) return { kind: 'refused', error: 'FENCED_LEADER_EPOCH' }", '']],
  },
  {
    name: 'response-of-another-epoch',
    killedBy: 67,
    about: 'a follower accepts responses of an earlier leader',
    file: 'fetch-messages.ts',
    edits: [['return a.leaderEpoch === b.leaderEpoch && a.fetchOffset', 'return a.fetchOffset']],
  },
  {
    name: 'expand-below-epoch-start',
    killedBy: 90,
    about: 'a replica joins the ISR at the high watermark, although it may still have to truncate (KAFKA-7128)',
    file: 'leader.ts',
    edits: [[' &&\n    progress.heldEndOffset >= epochStart(state, role)', '']],
  },
  {
    name: 'expand-below-high-watermark',
    killedBy: 25,
    about: 'a replica joins the ISR at the start of the epoch, below the high watermark',
    file: 'leader.ts',
    edits: [['progress.heldEndOffset >= state.highWatermark &&\n', '']],
  },
  {
    name: 'stale-broker-epoch',
    killedBy: 287,
    about: 'fetches of an earlier process let its successor join, which may have another disk (KIP-903)',
    file: 'leader.ts',
    edits: [
      ['brokerEpoch: progress.brokerEpoch })', 'brokerEpoch: registeredEpoch(state, progress.id) })'],
      ['broker.brokerEpoch === brokerEpoch &&', 'brokerEpoch >= 0 &&'],
    ],
  },
  {
    name: 'incarnation-not-named',
    killedBy: 1309,
    about: 'the leader does not name the process that joins, which may have lost its disk since (KIP-903)',
    file: 'leader.ts',
    edits: [['brokerEpoch: progress.brokerEpoch })', 'brokerEpoch: -1 })']],
  },
  {
    name: 'old-process-forgotten',
    killedBy: 64,
    about: 'records of an earlier process count for its successor (KAFKA-12181)',
    file: 'follower-progress.ts',
    edits: [
      ['    progress.heldEndOffset = held\n', '    progress.heldEndOffset = Math.max(progress.heldEndOffset, held)\n'],
    ],
  },
  {
    name: 'old-registration-counted',
    killedBy: 5,
    about: 'a replica that was removed and added again joins by an earlier fetch (KIP-966, 6.5.4)',
    file: 'leader.ts',
    edits: [['partitionEpoch >= state.partitionEpoch', 'partitionEpoch >= -1']],
  },
  {
    name: 'old-registration-kept',
    killedBy: 64,
    about: 'records that a replica held before it was removed and added again still count (found by the simulator)',
    file: 'follower-progress.ts',
    edits: [
      [
        '    progress.brokerEpoch = brokerEpoch\n',
        '    const same = progress.brokerEpoch === brokerEpoch\n    progress.brokerEpoch = brokerEpoch\n',
      ],
      [
        '    progress.heldEndOffset = held\n',
        '    progress.heldEndOffset = same ? Math.max(progress.heldEndOffset, held) : held\n',
      ],
    ],
  },
  {
    name: 'failed-write-forgotten',
    killedBy: 213,
    about:
      "after a failed write, followers' records after it count for those that replaced them (found by the simulator)",
    file: 'leader.ts',
    edits: [
      [
        'progress.heldEndOffset = Math.min(progress.heldEndOffset, logEndOffset)',
        'progress.heldEndOffset += 0 * logEndOffset',
      ],
    ],
  },
  {
    name: 'restarted-leader-leads-on',
    killedBy: 2,
    about: "a process that is not registered yet leads in its predecessor's epoch (KAFKA-10527)",
    file: 'partition-replica.ts',
    edits: [
      [
        'ownBrokerEpoch >= 0 && brokers.get(self)?.brokerEpoch === ownBrokerEpoch',
        'ownBrokerEpoch >= 0 && brokers.size > 0',
      ],
    ],
  },
  {
    name: 'unstored-records-served',
    killedBy: 63,
    about: 'followers get records that the leader has not stored and may replace',
    file: 'leader.ts',
    edits: [
      [
        'const endOffset = Math.max(position.fetchOffset, log.storedEndOffset)',
        'const endOffset = Math.max(position.fetchOffset, log.logEndOffset)',
      ],
    ],
  },
  {
    name: 'follower-shows-all',
    killedBy: 1,
    about: 'a follower shows consumers everything it holds',
    file: 'follower.ts',
    edits: [
      [
        'Math.min(role.leaderHighWatermark, heldEndOffset(state))',
        'Math.min(Math.max(role.leaderHighWatermark, heldEndOffset(state)), heldEndOffset(state))',
      ],
    ],
  },
  {
    name: 'response-to-an-earlier-process',
    killedBy: 41785,
    about:
      'a response to the previous process is accepted, because its session has the same number (found by the simulator)',
    file: 'fetch-session-handler.ts',
    edits: [['response.brokerEpoch !== this.#brokerEpoch ||\n', '']],
  },
  {
    name: 'no-shrink',
    killedBy: 1,
    about: 'a replica that never catches up stays in the ISR',
    file: 'leader.ts',
    edits: [['removed.push(progress.id)', 'removed.concat(progress.id)']],
  },
]
