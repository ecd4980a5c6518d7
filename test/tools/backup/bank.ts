/** An exactly-once application. Two banks share their topics, so their transactions overlap in every partition. */
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Consumer, KafkaError, Producer } from '../../../lib/client/index.ts'
import { recordsOf } from './support.ts'

export const banks = [0, 1]

/** Applies a transfer to the balances, and returns the two changed records. */
export function applyTransfer(balances: Map<string, number>, value: string) {
  const { from, to, amount } = JSON.parse(value)
  return [
    [from, -amount],
    [to, amount],
  ].map(([key, change]) => {
    balances.set(key, (balances.get(key) ?? 0) + change)
    return { key, value: String(balances.get(key)) }
  })
}

export async function readBalances(client) {
  return new Map((await recordsOf(client, 'balances')).map(({ key, value }) => [key, Number(value)]))
}

/** Processes the transfers of a bank until `stop` is aborted. After an error, it reloads its state from the topics. */
export async function runBank(bootstrapServers: string, bank: number, stop: AbortSignal) {
  while (!stop.aborted) {
    const client = openCluster({ bootstrapServers })
    const [groupId, topics] = [`bank-${bank}`, [`transfers-${bank}`]]
    const producer = new Producer({ bootstrapServers, transactionalId: groupId })
    const consumer = new Consumer({ bootstrapServers, groupId, topics, autoOffsetReset: 'earliest', autoCommit: false })
    stop.addEventListener('abort', () => void consumer.close().catch(() => {}))
    try {
      await producer.initTransactions()
      const balances = await readBalances(client)
      for await (const batch of consumer.batches())
        await producer.transaction(async (transaction) => {
          await transaction.send(
            'balances',
            batch.records.flatMap(({ value }) => applyTransfer(balances, String(value))),
          )
          await transaction.send(
            'receipts',
            batch.records.map(({ value }) => ({ value })),
          )
          await transaction.sendOffsets(batch, consumer.groupMetadata)
        })
    } catch (error) {
      if (!(error instanceof KafkaError) && !stop.aborted) throw error
    } finally {
      await Promise.allSettled([consumer.close(), producer.close()])
      client.close()
    }
  }
}
