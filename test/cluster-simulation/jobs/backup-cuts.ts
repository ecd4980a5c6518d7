/**
 * Takes the cuts of backups during transactions, each of which writes to two topics and commits an offset. A cut must
 * have all or nothing of a transaction, every transaction that was committed before it, and no aborted one.
 */
import { storedRecords } from '../../../lib/client/admin/stored-log.ts'
import { checkCode } from '../../../lib/client/errors.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { partitionKey } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import { splitBatches } from '../../../lib/protocol/records/split.ts'
import { backupRead } from '../../../lib/protocol/schemas/10041-backup-read.ts'
import { type Cut, type CutPartition, Cutter } from '../../../lib/tools/backup/cut.ts'
import { createTopic, eventually, type Job, repeat } from './job.ts'

const topics = ['debits', 'credits']
/** Each name is a transactional id and a group id. The names belong to different partitions of the coordinators. */
const tellers = ['teller-1', 'teller-2']
const timeouts = { requestTimeoutMs: 2000, deliveryTimeoutMs: 10_000 }

export const backupCuts: Job = async (deps) => {
  const { clock, choice, fail, trace } = deps
  const cluster = deps.newClient()
  for (const topic of topics) await createTopic(cluster, topic, {})
  /** A transaction writes its index as its records and as its offset. */
  const history: { readonly teller: string; outcome: 'not committed' | 'unknown' | 'committed' }[] = []

  const transact = async (teller: string, count: number): Promise<void> => {
    const producer = new TransactionalProducer(cluster, teller, 15_000, timeouts)
    for (let left = count; left > 0; left--) {
      const transaction: (typeof history)[number] = { teller, outcome: 'not committed' }
      const index = history.push(transaction) - 1
      const records = await producer.begin()
      await Promise.all(topics.map((topic) => records.send(topic, { partition: 0, value: Buffer.from(String(index)) })))
      const member = { groupId: teller, memberId: '', groupInstanceId: null, generationId: -1 }
      await producer.sendOffsets([{ topic: deps.topic, partition: 0, offset: index }], member)
      if (choice.below(5) === 0) await producer.abort()
      else {
        transaction.outcome = 'unknown'
        await producer.commit()
        transaction.outcome = 'committed'
      }
    }
  }
  const checkCut = async (): Promise<undefined> => {
    const required = history.flatMap(({ outcome }, index) => (outcome === 'committed' ? index : []))
    const client = deps.newClient()
    try {
      const cut = await new Cutter(client).take(3000)
      const [debits = [], credits = []] = await Promise.all(topics.map((topic) => readCut(cut, topic)))
      trace(`a cut has the transactions ${debits.join()}`)
      if (debits.join() !== credits.join()) fail(`a cut has the debits ${debits.join()}, but credits ${credits.join()}`)
      const wrong =
        required.find((index) => !debits.includes(index)) ??
        debits.find((index) => history[index]?.outcome === 'not committed')
      if (wrong !== undefined)
        fail(`transaction ${wrong} is ${history[wrong]?.outcome}, but a cut has ${debits.join()}`)
      for (const teller of tellers) {
        const last = debits.findLast((index) => history[index]?.teller === teller)
        const offset = cut.consumerOffsets.find(({ groupId, offset }) => groupId === teller && offset >= 0)?.offset
        if (offset !== last) fail(`a cut has the records of transaction ${last}, but the offset of ${offset}`)
      }
    } finally {
      client.close()
    }
  }
  const stop = repeat(deps, 'backup', 4, async () => {
    const cutting = delay(clock, choice.below(choice.pick([30, 300]))).then(checkCut)
    for (const result of await Promise.allSettled([cutting, ...tellers.map((teller) => transact(teller, 3))]))
      if (result.status === 'rejected') trace(`backup: ${String(result.reason)}`)
  })
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, checkCut)
  }
}

/** Returns the values that a backup would copy from a topic, in ascending order. */
async function readCut({ metadata, partitions }: Cut, topic: string): Promise<readonly number[]> {
  const place = { topicId: metadata.topics.find(({ name }) => name === topic)?.topicId ?? '', partition: 0 }
  const { connection, startOffset, endOffset } = partitions.get(partitionKey(place)) as CutPartition
  const values: number[] = []
  for (let offset = startOffset; offset < endOffset;) {
    const input = { partitions: [{ ...place, offset, continuesAt: -1, history: '' }] }
    const response = await connection.request(backupRead, input, { unadvertised: true })
    const [result] = response.partitions
    checkCode(result?.errorCode ?? response.errorCode, connection.address)
    for (const batch of splitBatches(result?.batches ?? Buffer.alloc(0)).batches)
      for (const { value } of await storedRecords(batch, topic, 0)) values.push(Number(String(value)))
    offset = result?.nextOffset ?? offset
  }
  return values.sort((a, b) => a - b)
}
