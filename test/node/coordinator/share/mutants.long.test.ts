/** The random histories of a share partition detect planted bugs. */
import t from 'tap'
import { loadMutant } from '../../../support/mutation.ts'

const core = 'lib/node/coordinator/share'
const [delivery, acquisition, ranges] = ['delivery-state', 'acquisition', 'ranges'].map(
  (name) => `${core}/delivery/${name}.ts`,
)
const [shard, state] = ['shard', 'share-state'].map((name) => `${core}/state/${name}.ts`)

/** The name of each bug, its file, and the text that it replaces. */
const bugs = [
  [
    'a member can acknowledge the records of another',
    delivery,
    'range.lock?.memberId === memberId',
    'range.lock !== undefined',
  ],
  [
    'a released record is delivered beyond the limit',
    delivery,
    'attempts >= rules.deliveryLimit',
    'attempts > rules.deliveryLimit',
  ],
  ['a renewal does not extend the lock', delivery, '{ ...lock, deadlineMs: nowMs + rules.lockDurationMs }', 'lock'],
  [
    'the end of a session releases the records of all members',
    delivery,
    '(lock) => lock.memberId === memberId',
    '() => true',
  ],
  [
    'a crash uses up the attempts of other records',
    delivery,
    'range.deliveryCount - range.excusedCount',
    'range.deliveryCount',
  ],
  ['a suspect is delivered with other records', delivery, 'isShared && this.hasSuspect', 'false'],
  ['a lost lock below the start offset is confirmed', delivery, 'deliveryCount !== undefined && ack', 'false && ack'],
  ['skipped offsets are not stored', delivery, 'plan.skipped.length > 0', 'false'],
  [
    'a record that is archived twice is counted twice',
    delivery,
    'if (range.deliveryState !== archiving) return range',
    '',
  ],
  [
    'a record on its last attempt is delivered with others',
    acquisition,
    'if (range.deliveryCount >= deliveryLimit - 1) return 1',
    '',
  ],
  ['an isolated record joins the records of other partitions', acquisition, ' || this.#request.hasOtherRecords', ''],
  ['aborted batches are delivered', acquisition, 'batch.isHidden ?', 'false ?'],
  [
    'the start offset jumps over a record that waits for its dead letter',
    ranges,
    'first !== undefined && isFinished(first)',
    'first !== undefined && first.deliveryState >= 2',
  ],
  [
    'a former leader can still write',
    shard,
    "if (update.leaderEpoch < stored.leaderEpoch) return 'FENCED_LEADER_EPOCH'",
    '',
  ],
  [
    'a new leader chooses a new start offset',
    shard,
    'stored.startOffset < 0 ? startOffset : stored.startOffset',
    'startOffset',
  ],
  [
    'a delayed write moves the start offset back',
    state,
    'Math.max(stored.startOffset, update.startOffset)',
    'update.startOffset',
  ],
  ['a delayed write undoes an acknowledgement', state, 'order >= 0 ? a : b', 'b'],
]

for (const [name, file, find, replace] of bugs) {
  t.test(`the random histories detect the planted bug: ${name}`, async (t) => {
    const { runShareHistory } = await loadMutant(
      name,
      [{ file, find, replace }],
      'test/node/coordinator/share/history.ts',
    )
    const fails = (seed: number): boolean => {
      try {
        runShareHistory(seed)
        return false
      } catch {
        return true
      }
    }
    t.ok(Array.from({ length: 150 }, (_, i) => i + 1).some(fails))
  })
}
