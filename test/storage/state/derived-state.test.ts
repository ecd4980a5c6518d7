/** Compares open transactions, index pages and leader epochs with the plain list of batches that they summarize. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { batchFlags, batchHeaderBytes } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { addressOf, IndexPage, unpackPage } from '../../../storage/index/index-page.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { type ProducerState, ProducerStates } from '../../../storage/state/producer-states.ts'
import { chooseSeed, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'

interface Write {
  readonly producerId: number
  readonly isMarker: boolean
  readonly before: ProducerState | undefined
}

/** Returns the offset of the first batch that no marker of its producer follows, or -1. */
const firstUndecided = (log: readonly Write[]): number =>
  log.findIndex(
    ({ producerId }, offset) => !log.slice(offset).some((later) => later.isMarker && later.producerId === producerId),
  )

t.test('the first open offset is the first batch without a marker, after any appends and rollbacks', async (t) => {
  const random = seeded(chooseSeed())
  let reopened = 0
  for (let round = 0; round < rounds(100); round++) {
    const producers = new ProducerStates()
    const log: Write[] = []
    for (let step = 0; step < 40; step++) {
      const failed = random.below(3) === 0 ? log.pop() : undefined
      if (failed === undefined) {
        const [producer, isMarker] = [{ producerId: random.below(3), producerEpoch: 0 }, random.below(3) === 0]
        const batch = isMarker
          ? buildMarker({ ...producer, coordinatorEpoch: 0, outcome: 'commit' }, 0)
          : tinyBatch({ ...producer, base: log.length, attributes: batchFlags.transactional })
        log.push({ ...producer, isMarker, before: producers.get(producer.producerId) })
        producers.update(batch)
      } else producers.restore(failed.producerId, failed.before)
      if (failed?.isMarker === true && failed.before?.currentTransactionFirstOffset !== undefined) reopened++
      // Reading the offset sorts the transactions, so it is not read after every step.
      if (random.below(2) === 0) deepStrictEqual(producers.firstOpenOffset ?? -1, firstUndecided(log))
    }
  }
  t.not(reopened, 0, 'rollbacks have reopened transactions')
})

/** Draws up to seven batches below offset 30, with gaps and empty batches as compaction leaves them. */
function drawBatches(random: Seeded) {
  let [end, epoch] = [0, 0]
  return Array.from({ length: random.below(8) }, () => {
    const base = end + random.below(2)
    end = base + 1 + random.below(3)
    epoch += random.below(3)
    const address = random.pick([random.below(30), addressOf(random.below(30)), 2 ** 40])
    const timestamp = random.pick([-1, 63, 64, 2 ** 41 + base])
    return { base, end, address, size: batchHeaderBytes + random.pick([0, 1, 67]), epoch, timestamp }
  })
}

function pageOf(batches: ReturnType<typeof drawBatches>): IndexPage {
  const page = new IndexPage(0)
  for (const { base, end, address, size, epoch, timestamp } of batches)
    page.add(base, end, address, size, epoch, timestamp)
  return page
}

t.test('an index page survives packing, and answers like a scan of its batches', async (t) => {
  const random = seeded(chooseSeed())
  let splits = 0
  for (let round = 0; round < 300 * rounds(1); round++) {
    const batches = drawBatches(random)
    const page = pageOf(batches)
    page.endOffset += random.below(2)
    deepStrictEqual(unpackPage(page.pack()), page)
    const [from, to] = [random.below(15), random.below(30)]
    const containing = batches.filter(({ base, end }) => base <= from && from < end)
    const before = batches.filter(({ end }) => end <= from)
    const between = batches.filter(({ base, end }) => end > from && base < to)
    const positions = batches.map(({ address }) => address).filter((address) => address >= 0)
    const pairs = [
      [page.below(to), pageOf(batches.filter(({ address }) => address < to))],
      [page.slice(0, page.find(from)), pageOf(before)],
      [page.bytesBelow(from), before.reduce((sum, { size }) => sum + size, 0)],
      [page.hasRecordsAt(from), containing.some(({ size }) => size > batchHeaderBytes)],
      [page.isInsideBatch(from), containing.some(({ base }) => base < from)],
      [page.maxTimestampBetween(from, to), Math.max(-1, ...between.map(({ timestamp }) => timestamp))],
      [page.maxTimestamp, Math.max(-1, ...batches.map(({ timestamp }) => timestamp))],
      [page.oldestPosition, Math.min(...positions)],
      [page.newestPosition, Math.max(0, ...positions)],
    ]
    for (const [actual, expected] of pairs) deepStrictEqual(actual, expected)
    if (page.isInsideBatch(from)) splits++
  }
  t.not(splits, 0, 'some offsets were inside batches')
})

t.test('after a truncation and a deletion, the leader epochs match the remaining batches', async (t) => {
  const random = seeded(chooseSeed())
  let dropped = 0
  for (let round = 0; round < 300 * rounds(1); round++) {
    const batches = drawBatches(random)
    const [from, to] = [random.below(3), 3 + random.below(4)]
    if (batches.length <= to) continue
    const epochs = new LeaderEpochs()
    for (const [index, { epoch, base }] of batches.entries()) epochs.assign(epoch, base, batches[index - 1]?.end)
    epochs.truncateTo(batches[to].base)
    epochs.deleteTo(batches[from].base)
    const [kept, logEnd] = [batches.slice(from, to), batches[to - 1].end]
    deepStrictEqual(epochs.entries[0], { epoch: kept[0].epoch, startOffset: kept[0].base })
    for (let epoch = 0; epoch < 15; epoch++) {
      const last = kept.findLast((batch) => batch.epoch <= epoch)
      const nextBase = kept.find((batch) => batch.epoch > epoch)?.base ?? logEnd
      deepStrictEqual(epochs.recordsEndFor(epoch, logEnd), last && { epoch: last.epoch, endOffset: last.end })
      deepStrictEqual(epochs.endOffsetFor(epoch, logEnd), last && { epoch: last.epoch, endOffset: nextBase })
    }
    if (kept[0].epoch > batches[0].epoch) dropped++
  }
  t.not(dropped, 0, 'some deletions have removed epochs')
})
