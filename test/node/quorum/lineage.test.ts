/** Tests which lineages prove a fork to a replica that needs a snapshot. */
import t from 'tap'
import { unknownEpochId } from '../../../lib/common/epoch-ids.ts'
import { LogLineage } from '../../../lib/node/quorum/lineage.ts'
import { Log } from '../../../raft/log.ts'

/** The replica has ten committed entries of epoch 3. `starts` maps the leader's epochs to their start offsets. */
function isForked(starts) {
  const epochs = [{ epoch: 3, startOffset: 0 }]
  const log = new Log({ startOffset: 0, endOffset: 10, epochs, voterSets: [], bootstrapVoters: [] })
  const lineage = new LogLineage(log, { endOffset: 10, lineage: { epochs: [], committedEnd: 10, endOffset: 10 } })
  const ofLeader = Object.entries(starts).map(([epoch, startOffset]) => ({
    epoch: Number(epoch),
    startOffset,
    id: unknownEpochId,
  }))
  return lineage.isForked(ofLeader, { kind: 'snapshot' })
}

t.test('a lineage that does not reach back to the committed entries proves nothing', async (t) => {
  t.strictSame([{ 3: 10 }, { 3: 50, 4: 60 }, { 4: 50 }, { 3: 0, 4: 10 }].map(isForked), [false, false, false, false])
})

t.test('another epoch at a committed offset proves a fork', async (t) => {
  t.strictSame([{ 2: 50 }, { 2: 0, 3: 10 }, { 3: 0, 4: 9 }].map(isForked), [true, true, true])
})
