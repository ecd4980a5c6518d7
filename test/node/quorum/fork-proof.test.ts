/** Tests which pairs of lineages prove a fork. */
import t from 'tap'
import { generationSize as next } from '../../../lib/common/generations.ts'
import { forkProof, lacksCommitted } from '../../../lib/node/quorum/fork-proof.ts'

/** `starts` maps epochs to their start offsets, and `ids` to their ids. */
const history = (starts, committedEnd = 100, ids = {}) => ({
  epochs: Object.entries(starts).map(([epoch, startOffset]) => ({
    epoch: Number(epoch),
    startOffset,
    id: ids[epoch] ?? 0,
  })),
  committedEnd,
})
const own = history({ 3: 0 }, 10, { 3: 7 })
const isForked = (starts) => forkProof(own, history(starts)) !== undefined

t.test('a lineage that does not reach back to the committed entries proves nothing', async (t) => {
  const lineages = [{}, { 3: 10 }, { 3: 50, 4: 60 }, { 4: 50 }, { 3: 0, 4: 10 }]
  t.strictSame(lineages.filter(isForked), [])
})

t.test('another epoch at a committed offset, or another id, proves a fork', async (t) => {
  t.strictSame([{ 2: 50 }, { 2: 0, 3: 10 }, { 3: 0, 4: 9 }].map(isForked), [true, true, true])
  t.equal(forkProof(own, history({ 3: 0 }, 0, { 3: 8 })), 'metadata epoch 3 was started twice')
})

t.test('different uncommitted entries prove nothing, but lose an election', async (t) => {
  const candidate = history({ 3: 0, 9: 5 }, 5)
  t.equal(forkProof(own, candidate), undefined)
  t.equal(lacksCommitted({ ...candidate, endOffset: 20 }, own), true)
  t.strictSame(
    [9, 10].map((endOffset) => lacksCommitted({ ...own, endOffset }, own)),
    [true, false],
  )
})

t.test('an older disk may join a new generation unless it forked before the recovery', async (t) => {
  const recovered = history({ 3: 0, [next]: 10 }, next)
  t.equal(forkProof(recovered, history({ 3: 0, 4: 15 })), undefined)
  t.equal(forkProof(recovered, history({ 3: 0, 4: 8 })), 'different metadata was committed at offset 8')
  t.equal(
    forkProof(recovered, history({ 3: 0, [2 * next]: 10 }, 2 * next)),
    'the two quorums were recovered separately',
  )
})

t.test('an epoch without committed entries is not compared with committed entries', async (t) => {
  t.equal(forkProof(history({ 3: 0 }, 10), history({ 2: 20 }, 20)), undefined)
})

t.test('a lineage that starts in a later generation proves no separate recovery', async (t) => {
  t.equal(forkProof(own, history({ [next]: 50 })), undefined)
})
