/** Compares the open transactions of a log with a model, while writes fail and are rolled back. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { batchFlags } from '../../lib/common/record-batch.ts'
import { buildMarker } from '../../lib/common/transaction-marker.ts'
import { type ProducerState, ProducerStates } from '../../storage/log/producer-states.ts'
import { chooseSeed, rounds, seeded } from '../support/seed.ts'
import { tinyBatch } from '../support/tiny-batch.ts'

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
