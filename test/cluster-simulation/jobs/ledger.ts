/**
 * Transactions on a compacted topic with tombstones. Some stay open while segments roll, and some are aborted. No
 * aborted value is ever read, and in the end every key has the value of the last committed transaction that wrote it.
 */
import { TransactionError } from '../../../lib/client/errors.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import { createTopic, eventually, type Job, patientProducer, readTopic, repeat } from './job.ts'

const topic = 'ledger'
const keys = ['a', 'b', 'c', 'd', 'e', 'f']
const configs = {
  'cleanup.policy': 'compact',
  'segment.ms': '500',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '1000',
}
const transactionTimeoutMs: Millis = 15_000
/** Maximum time that a transaction stays open. Longer than the log cleaner's backoff. */
const longestOpenMs: Millis = 5000

interface Transaction {
  /** Each key gets the number of the transaction as its value, or a tombstone. */
  readonly writes: ReadonlyMap<string, string | undefined>
  outcome: 'not committed' | 'unknown' | 'committed'
}

export const ledger: Job = async (deps) => {
  const { clock, choice, fail, trace } = deps
  const cluster = deps.newClient()
  await createTopic(cluster, topic, configs)
  const history: Transaction[] = []
  const filler = patientProducer(cluster)
  const newProducer = (): TransactionalProducer =>
    new TransactionalProducer(cluster, topic, transactionTimeoutMs, {
      requestTimeoutMs: 2000,
      deliveryTimeoutMs: 10_000,
    })
  let producer = newProducer()

  const transact = async (): Promise<void> => {
    const records = await producer.begin()
    const number = String(history.length)
    const written = [choice.pick(keys), choice.pick(keys)]
    const writes = new Map(written.map((key) => [key, choice.below(3) === 0 ? undefined : number]))
    const transaction: Transaction = { writes, outcome: 'not committed' }
    history.push(transaction)
    trace(`${topic}: transaction ${number} writes ${JSON.stringify([...writes])}`)
    await Promise.all(
      Array.from(writes, ([key, value]) =>
        records.send(topic, {
          partition: 0,
          key: Buffer.from(key),
          value: value === undefined ? null : Buffer.from(value),
        }),
      ),
    )
    if (choice.below(3) === 0) {
      // A record from another producer rolls the segment that contains the open transaction.
      await delay(clock, 600)
      await filler.send(topic, { partition: 0, key: Buffer.from('filler'), value: Buffer.from('') })
      await delay(clock, choice.below(longestOpenMs))
    }
    if (choice.below(3) === 0) return
    transaction.outcome = 'unknown'
    await producer.commit().catch((error: unknown) => {
      if (error instanceof TransactionError && error.remedy === 'abort') transaction.outcome = 'not committed'
      throw error
    })
    transaction.outcome = 'committed'
    trace(`${topic}: transaction ${number} is committed`)
  }
  const read = async (): Promise<ReadonlyMap<string, string | undefined>> => {
    const { records } = await readTopic(cluster, topic, 'readCommitted')
    const entries = records.filter(({ key }) => String(key) !== 'filler')
    for (const { offset, value } of entries)
      if (value !== null && history[Number(String(value))]?.outcome === 'not committed')
        fail(`${topic} shows at offset ${offset} a record of transaction ${String(value)}, which was not committed`)
    return new Map(entries.map(({ key, value }) => [String(key), value?.toString()]))
  }
  const stop = repeat(deps, topic, 2, async () => {
    if (choice.below(4) === 0) await read()
    try {
      await transact().finally(() => producer.abort())
    } catch (error) {
      producer = newProducer()
      throw error
    }
  })
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () => {
      // A new producer ends the transaction that an earlier one may have left open.
      await newProducer().begin()
      const values = await read()
      const wrong = keys.find((key) => !possibleValues(history, key).includes(values.get(key)))
      return (
        wrong &&
        `${topic}: key ${wrong} is ${values.get(wrong)}, not ${possibleValues(history, wrong).map(String).join(' or ')}`
      )
    })
  }
}

/** Returns the last committed value of a key, and the values of later transactions whose outcome is unknown. */
function possibleValues(history: readonly Transaction[], key: string): readonly (string | undefined)[] {
  let values: readonly (string | undefined)[] = [undefined]
  for (const { writes, outcome } of history)
    if (writes.has(key) && outcome !== 'not committed')
      values = [...(outcome === 'unknown' ? values : []), writes.get(key)]
  return values
}
