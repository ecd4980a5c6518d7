/** An application whose state spans several logs: transactions, a consumer group and a share group. */
import { commitOffsets, fetchOffsets } from '../../../lib/client/admin/group-offsets.ts'
import { alterShareOffsets, describeShareOffsets } from '../../../lib/client/admin/share-groups.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { withTimeLimit } from '../../../lib/client/time-limit.ts'
import { errorName, isRetriable } from '../../../lib/common/errors.ts'
import { delay } from '../../../lib/io/delay.ts'
import { initProducerId } from '../../../lib/protocol/schemas/22-init-producer-id.ts'
import type { Millis, Offset } from '../../../lib/common/ids.ts'
import { eventually, type JobDeps, readTopic } from '../jobs/job.ts'

export const paymentsTopic = 'payments'
const attemptMs: Millis = 8000
/** Longer than a history, so that only a repair or a new producer ends an open transaction. */
const transactionTimeoutMs: Millis = 900_000

export class Application {
  readonly #deps: JobDeps
  /** Abandoned values that were committed with a reused producer epoch, because the recovery came too late. */
  readonly #exposed = new Set<string>()
  #count = 0

  constructor(deps: JobDeps) {
    this.#deps = deps
  }

  /** Moves the groups to the end of the main topic, and commits a transaction or leaves one open. */
  async step(): Promise<void> {
    const { topic, choice, trace } = this.#deps
    const problem = await this.#attempt(async (cluster) => {
      const offsets = [{ topic, partition: 0, offset: (await readTopic(cluster, topic)).end }]
      const { producer } = await this.#begin(cluster, 'committed')
      if (choice.below(2) === 0) await commitOffsets(new GroupCoordinator(cluster, 'billing'), offsets, attemptMs)
      else
        await producer.sendOffsets(offsets, {
          groupId: 'billing',
          memberId: '',
          generationId: -1,
          groupInstanceId: null,
        })
      await producer.commit()
      if (choice.below(2) === 0) await this.#begin(cluster, 'abandoned')
      await alterShareOffsets(cluster, 'workers', offsets, attemptMs)
      return undefined
    })
    trace(`application: ${problem ?? 'ok'}`)
  }

  /** Returns the reason why the application cannot continue, or would skip the record at `firstUnread`. */
  findProblem(firstUnread: Offset, { isRecovered }: { readonly isRecovered: boolean }): Promise<string | undefined> {
    const { topic } = this.#deps
    return this.#attempt(async (cluster) => {
      const { producer, value } = await this.#begin(cluster, 'committed')
      await producer.commit()
      // This waits for the markers.
      await this.#producer(cluster).initialize()
      const values = (await readTopic(cluster, paymentsTopic, 'readCommitted')).records.map((record) =>
        String(record.value),
      )
      if (!values.includes(value)) return 'an open transaction blocks the consumers'
      const exposed = values.filter((read) => read.startsWith('abandoned') && !(isRecovered && this.#exposed.has(read)))
      if (!isRecovered) for (const read of exposed) this.#exposed.add(read)
      if (exposed.length > 0) return 'an abandoned transaction is visible'
      const [group] = await fetchOffsets(new GroupCoordinator(cluster, 'billing'), [{ topic, partition: 0 }], attemptMs)
      const [share] = await describeShareOffsets(cluster, 'workers', attemptMs)
      const offsets = [group?.offset ?? 0, share?.startOffset ?? 0]
      return Math.max(...offsets) > firstUnread
        ? `the groups are at ${offsets.join(' and ')}, and skip offset ${firstUnread}`
        : undefined
    })
  }

  /** Keeps a transaction open during a disturbance that loses nothing. Throws unless its record becomes visible. */
  async commitAcross(disturb: () => Promise<void>): Promise<void> {
    const cluster = this.#deps.newClient()
    const { producer, value } = await this.#begin(cluster, 'committed')
    await disturb()
    await producer.commit()
    await eventually(this.#deps, 20_000, () =>
      this.#attempt(async (reader) => {
        const { records } = await readTopic(reader, paymentsTopic, 'readCommitted')
        return records.some((record) => String(record.value) === value) ? undefined : `"${value}" is not visible`
      }),
    )
    cluster.close()
  }

  /** Fails the history unless a reboot that loses nothing keeps the groups' offsets, and keeps a producer fenced. */
  async keepsStateAcross(reboot: () => Promise<void>): Promise<void> {
    const { topic, newClient, fail } = this.#deps
    const offsets = async () => {
      const cluster = newClient()
      const [group] = await fetchOffsets(new GroupCoordinator(cluster, 'billing'), [{ topic, partition: 0 }], attemptMs)
      const [share] = await describeShareOffsets(cluster, 'workers', attemptMs)
      return `${group?.offset} and ${share?.startOffset}`
    }
    const initialize = async (producer = {}) => {
      let response
      await eventually(this.#deps, 20_000, async () => {
        const cluster = newClient()
        const input = { transactionalId: 'fenced', transactionTimeoutMs, ...producer }
        const ask = async (id) => (await cluster.broker(id)).request(initProducerId, input)
        const responses = await Promise.all(this.#deps.brokerIds.map(ask))
        response = responses.find(({ errorCode }) => errorCode === 0 || !isRetriable(errorName(errorCode)))
        return response === undefined ? 'no coordinator responds' : undefined
      })
      return response
    }
    await this.step()
    const { producerId, producerEpoch } = await initialize()
    await initialize()
    await delay(this.#deps.clock, 1000)
    const before = await offsets()
    await reboot()
    const error = errorName((await initialize({ producerId, producerEpoch })).errorCode)
    if (error !== 'PRODUCER_FENCED') fail(`after a reboot, a fenced producer got ${error}`)
    const after = await offsets()
    if (after !== before) fail(`a reboot has moved the groups from ${before} to ${after}`)
  }

  /** Returns a problem while a transaction is open. Unlike `findProblem`, it starts no producer that could end it. */
  findOpenTransaction(): Promise<string | undefined> {
    return this.#attempt(async (cluster) => {
      const stable = await readTopic(cluster, paymentsTopic, 'readCommitted')
      const { end } = await readTopic(cluster, paymentsTopic)
      return stable.end < end ? `a transaction stays open at offset ${stable.end}` : undefined
    })
  }

  #producer(cluster: Cluster): TransactionalProducer {
    return new TransactionalProducer(cluster, 'billing', transactionTimeoutMs, {
      requestTimeoutMs: 2000,
      deliveryTimeoutMs: attemptMs,
    })
  }

  async #begin(cluster: Cluster, fate: 'committed' | 'abandoned') {
    const [producer, value] = [this.#producer(cluster), `${fate} ${this.#count++}`]
    await (await producer.begin()).send(paymentsTopic, { partition: 0, key: null, value: Buffer.from(value) })
    return { producer, value }
  }

  #attempt(work: (cluster: Cluster) => Promise<string | undefined>): Promise<string | undefined> {
    const cluster = this.#deps.newClient()
    return withTimeLimit(this.#deps.clock, attemptMs, 'the application timed out', work(cluster))
      .catch(String)
      .finally(() => cluster.close())
  }
}
