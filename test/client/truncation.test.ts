/**
 * Tests log truncation (KIP-320): consumers report it and read the records that are written in place of the truncated
 * records.
 */
import t, { type Test } from 'tap'
import { Consumer, type ConsumerOptions, Producer, text } from '../../lib/client/index.ts'
import { assertMatch, containing } from '../support/assertions.ts'
import { createPatientCluster } from '../support/patient-cluster.ts'
import { until } from '../support/waiting.ts'
import { TruncatingTopic, uncleanTopicSettings } from './truncating-topic.ts'

/** A consumer that reads until it is closed. */
class Reader {
  readonly values: string[] = []
  readonly retries: string[] = []
  readonly consumer: Consumer<Buffer, string>
  failure: unknown

  constructor(options: Partial<ConsumerOptions<Buffer, string, string>> & { bootstrapServers: string }) {
    this.consumer = new Consumer<Buffer, string>({
      value: text,
      autoOffsetReset: 'earliest',
      onRetry: ({ message }) => this.retries.push(message),
      ...options,
    })
    this.#read().catch((error: unknown) => (this.failure = error))
  }

  async #read(): Promise<void> {
    for await (const { value } of this.consumer) this.values.push(String(value))
  }

  async has(count: number): Promise<void> {
    await until(
      `${count} records; ${this.values.join()}; ${this.retries.slice(-3).join()}`,
      () => this.values.length >= count,
    )
  }
}

/** Reads `count` records and commits their offset in a transaction. */
async function commitInTransaction(
  options: { readonly bootstrapServers: string; readonly groupId: string; readonly topics: readonly string[] },
  count: number,
): Promise<void> {
  const { bootstrapServers, groupId } = options
  await using consumer = new Consumer({ ...options, autoOffsetReset: 'earliest' })
  await using producer = new Producer({ bootstrapServers, transactionalId: groupId })
  for await (const record of consumer) {
    if (record.offset < count - 1) continue
    const transaction = await producer.beginTransaction()
    await transaction.sendOffsets(record, consumer.groupMetadata)
    await transaction.commit()
    return
  }
}

for (const groupProtocol of ['classic', 'consumer'] as const)
  t.test(
    `${groupProtocol}: consumers detect a truncation after an unclean election and read the new records`,
    async (t: Test) => {
      const cluster = await createPatientCluster({ nodes: 3, topics: { t: uncleanTopicSettings } })
      t.teardown(() => cluster.stop())
      const topic = new TruncatingTopic(cluster, 't')
      t.teardown(() => topic.close())
      const options = { bootstrapServers: cluster.bootstrap, groupProtocol, topics: ['t'], groupId: 'g' }
      const running = new Reader({ ...options, groupId: 'running' })
      const stopped = new Reader(options)
      const inTransaction = { ...options, groupId: 'transactions', autoCommit: false }
      const kept = await topic.write(10)
      await topic.cut(10, async () => {
        await Promise.all([running.has(20), stopped.has(20)])
        await stopped.consumer.close()
        await commitInTransaction(inTransaction, 20)
      })
      const added = await topic.write(15)
      const again = new Reader(options)
      const afterTransaction = new Reader(inTransaction)
      await Promise.all([running.has(35), again.has(15), afterTransaction.has(15)])
      t.strictSame(running.values.slice(20), added)
      t.strictSame(again.values, added, 'also from the committed offset')
      t.strictSame(afterTransaction.values, added, 'and from one that a transaction has committed')
      t.strictSame(running.values.slice(0, 10), kept)
      assertMatch(t, running.retries.join('\n'), containing('Partition 0 of "t" continues at offset 10 instead of 20'))
      await Promise.all([running, again, afterTransaction].map(({ consumer }) => consumer.close()))
    },
  )
