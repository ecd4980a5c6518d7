/** Checks that the replication simulator detects planted bugs. */
import { type PlantedBug, testPlantedBugs } from '../../support/planted-bugs.ts'
import type { simulate } from './run.ts'

const edit = (file: string, find: string, replace: string) => ({ file: `lib/node/replication/${file}`, find, replace })

/** Removes the rule that a replica joins the ISR only with a flushed log start, which masks some bugs. */
const joinsWithAnyStart = edit('leader.ts', 'Math.max(progress.logStartOffset, 0) >= state.log.logStartOffset', 'true')

const bugs: readonly PlantedBug[] = [
  {
    killedBy: 46,
    about: 'the high watermark ignores replicas that may already be in the ISR (KIP-497)',
    edits: [edit('isr.ts', 'return [...state.isr, ...state.added.map((member) => member.id)]', 'return state.isr')],
  },
  {
    killedBy: 1,
    about: 'a replica that is leaving the ISR no longer counts, although the controller may still elect it',
    edits: [
      edit(
        'isr.ts',
        "    case 'committed':\n    case 'pendingShrink':\n      return state.isr\n",
        "    case 'committed':\n      return state.isr\n    case 'pendingShrink':\n      return state.isr.filter((id) => !state.removed.includes(id))\n",
      ),
    ],
  },
  {
    killedBy: 60,
    about:
      'after a refused expansion the replica no longer counts, although an older copy of the request may still be accepted',
    edits: [
      edit(
        'isr.ts',
        "return { ...state, kind: 'withdrawing' }",
        "return { kind: 'committed', isr: state.isr, partitionEpoch: state.partitionEpoch }",
      ),
    ],
  },
  {
    killedBy: 1,
    about: 'the high watermark follows any one follower instead of the ISR',
    edits: [
      edit(
        'leader.ts',
        'if (counts) offset = Math.min(offset, progress.heldEndOffset)',
        'if (counts && progress.heldEndOffset > state.highWatermark) offset = Math.min(offset, progress.heldEndOffset)',
      ),
    ],
  },
  {
    killedBy: 2,
    about: 'the leader counts records that are only in memory',
    edits: [
      edit(
        'state.ts',
        'else state.lastHeldEndOffset = log.storedEndOffset',
        'else state.lastHeldEndOffset = log.logEndOffset',
      ),
    ],
  },
  {
    killedBy: 17,
    about: 'an emptied log counts from its new start before that is stored (found by the simulator)',
    edits: [joinsWithAnyStart, edit('state.ts', 'if (pendingResets > 0)', 'if (pendingResets < 0)')],
  },
  {
    killedBy: 920,
    about: 'an emptied log counts from its new start before that is flushed (found by the simulator)',
    edits: [
      joinsWithAnyStart,
      edit(
        'follower.ts',
        'flushed.truncatedTo(wasReset ? 0 : log.logEndOffset)',
        'flushed.truncatedTo(wasReset ? log.logStartOffset : log.logEndOffset)',
      ),
    ],
  },
  {
    killedBy: 94953,
    about: 'a restarted process counts from a log start that its predecessor had not flushed (found by the simulator)',
    edits: [
      edit(
        'state.ts',
        'new FlushedEnd(0)',
        'new FlushedEnd(0); flushed.flushed(flushed.mark(log.logStartOffset, log.logStartOffset))',
      ),
    ],
  },
  {
    killedBy: 5,
    about: 'a deletion is confirmed when followers have received the new log start, before they have flushed it',
    edits: [
      edit('follower-progress.ts', 'position.heldStartOffset ?? position.logStartOffset', 'position.logStartOffset'),
    ],
  },
  {
    killedBy: 5,
    about: 'a follower with a diverging log gets the records after its offset',
    edits: [
      edit(
        'divergence.ts',
        "end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset ? 'agrees' : end",
        "fetchOffset <= log.logEndOffset ? 'agrees' : end",
      ),
    ],
  },
  {
    killedBy: 484,
    about: 'a follower truncates to its high watermark, not to where the logs diverge (KIP-101)',
    edits: [
      edit(
        'follower.ts',
        'truncate(state, truncation.kind, truncation.to, effects)',
        "truncate(state, 'truncate', Math.min(state.highWatermark, state.log.logEndOffset - 1), effects)",
      ),
    ],
  },
  {
    killedBy: 13,
    about: 'a follower of a new leader truncates to its high watermark immediately (before KIP-101)',
    edits: [
      edit(
        'follower.ts',
        "effects.push({ kind: 'role', role: 'follower', leaderEpoch }, { kind: 'fetch' })",
        "effects.push({ kind: 'role', role: 'follower', leaderEpoch })\n  if (state.log.logEndOffset > state.highWatermark) truncate(state, 'truncate', state.highWatermark, effects)\n  effects.push({ kind: 'fetch' })",
      ),
    ],
  },
  {
    killedBy: 92,
    about: 'a follower truncates where the epoch ends at the leader, whatever its own log has (KIP-279)',
    edits: [edit('divergence.ts', 'Math.min(ownEnd, end.endOffset) : ownEnd', 'end.endOffset : end.endOffset')],
  },
  {
    killedBy: 920,
    about: "a log that ends where the leader's remaining log starts counts as a prefix of it (found by the simulator)",
    edits: [
      joinsWithAnyStart,
      edit(
        'divergence.ts',
        "if (end === undefined) return 'incomparable'",
        "if (end === undefined) return fetchOffset <= log.logStartOffset ? 'agrees' : { epoch: lastFetchedEpoch, endOffset: log.logStartOffset }",
      ),
    ],
  },
  {
    killedBy: 45,
    about: 'records of a diverging log count (KAFKA-13141)',
    edits: [
      edit(
        'leader.ts',
        "if (checkPosition(state, role, from, brokerEpoch, position) !== 'agrees') return",
        "if (!['agrees', 'diverging'].includes(((v) => (typeof v === 'string' ? v : v.kind))(checkPosition(state, role, from, brokerEpoch, position))) || position.fetchOffset > state.log.logEndOffset) return",
      ),
    ],
  },
  {
    killedBy: 287,
    about: 'fetches of an earlier process let its successor join, which may have another disk (KIP-903)',
    edits: [
      edit('leader.ts', 'brokerEpoch: progress.brokerEpoch })', 'brokerEpoch: registeredEpoch(state, progress.id) })'),
      edit('leader.ts', 'broker.brokerEpoch === brokerEpoch &&', 'brokerEpoch >= 0 &&'),
    ],
  },
  {
    killedBy: 1309,
    about: 'the leader does not name the process that joins, which may have lost its disk since (KIP-903)',
    edits: [edit('leader.ts', 'brokerEpoch: progress.brokerEpoch })', 'brokerEpoch: -1 })')],
  },
  {
    killedBy: 64,
    about: 'records of an earlier process count for its successor (KAFKA-12181)',
    edits: [
      edit(
        'follower-progress.ts',
        '    progress.heldEndOffset = held\n',
        '    progress.heldEndOffset = Math.max(progress.heldEndOffset, held)\n',
      ),
    ],
  },
  {
    killedBy: 64,
    about: 'records that a replica held before it was removed and added again still count (found by the simulator)',
    edits: [
      edit(
        'follower-progress.ts',
        '    progress.brokerEpoch = brokerEpoch\n',
        '    const same = progress.brokerEpoch === brokerEpoch\n    progress.brokerEpoch = brokerEpoch\n',
      ),
      edit(
        'follower-progress.ts',
        '    progress.heldEndOffset = held\n',
        '    progress.heldEndOffset = same ? Math.max(progress.heldEndOffset, held) : held\n',
      ),
    ],
  },
  {
    killedBy: 63,
    about: 'followers get records that the leader has not stored and may replace',
    edits: [
      edit(
        'leader.ts',
        'const endOffset = Math.max(position.fetchOffset, log.storedEndOffset)',
        'const endOffset = Math.max(position.fetchOffset, log.logEndOffset)',
      ),
    ],
  },
  {
    killedBy: 1,
    about: 'a follower shows consumers everything it holds',
    edits: [
      edit(
        'follower.ts',
        'Math.min(role.leaderHighWatermark, heldEndOffset(state))',
        'Math.min(Math.max(role.leaderHighWatermark, heldEndOffset(state)), heldEndOffset(state))',
      ),
    ],
  },
]

testPlantedBugs(
  bugs,
  'test/node/replication/run.ts',
  4000,
  (simulator: { simulate: typeof simulate }, seed) => simulator.simulate(seed, 1500).failure,
)
