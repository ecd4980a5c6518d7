/** The random histories of a share partition detect planted bugs. */
import { testPlantedBugs } from '../../../support/planted-bugs.ts'
import type { runShareHistory } from './history.ts'

const core = 'lib/node/coordinator/share'
const [delivery, acquisition, ranges] = ['delivery-state', 'acquisition', 'ranges'].map(
  (name) => `${core}/delivery/${name}.ts`,
)
const state = `${core}/state/share-state.ts`

/** The name of each bug, its file, and the text that it replaces. */
const bugs = [
  [
    'a member can acknowledge the records of another',
    delivery,
    'range.lock?.memberId === memberId',
    'range.lock !== undefined',
  ],
  ['a renewal does not extend the lock', delivery, '{ ...lock, deadlineMs: nowMs + rules.lockDurationMs }', 'lock'],
  [
    'a crash uses up the attempts of other records',
    delivery,
    'range.deliveryCount - range.excusedCount',
    'range.deliveryCount',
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
    'a delayed write moves the start offset back',
    state,
    'Math.max(stored.startOffset, update.startOffset)',
    'update.startOffset',
  ],
]

testPlantedBugs(
  bugs.map(([about, file, find, replace]) => ({ about, edits: [{ file, find, replace }] })),
  'test/node/coordinator/share/history.ts',
  150,
  (histories: { runShareHistory: typeof runShareHistory }, seed) => void histories.runShareHistory(seed),
)
