/** The steps that every client runs against three nodes. What a client reports is compared with the stored logs. */
import assert from 'node:assert/strict'
import { Admin } from '../../../lib/client/index.ts'
import { isControl } from '../../../lib/common/record-batch.ts'
import { readRecords } from '../../../lib/protocol/records/batch-reader.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import type { Cluster } from '../../bench/clusters.ts'
import { connectTo, createTopicOn } from '../../bench/target.ts'
import { readPartition } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import type { Client } from './clients.ts'
import { ClientProgram, type Command, type PlacedRecord, type Role } from './program.ts'
import { MixedGroup } from './mixed-group.ts'

const keyCount = 12
const keyOf = (text: string): string => text.slice(0, text.indexOf(':'))
const textsOf = (records: readonly PlacedRecord[]): string[] => records.map(({ text }) => text)
/** Sorts records by key, and keeps the order within each key, which is the only order that Kafka guarantees. */
const byKey = (strings: readonly string[]): string[] => strings.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)))
const byPartition = (records: readonly PlacedRecord[]) => records.toSorted((a, b) => a.partition - b.partition)

/** One client's run. Each step continues from the state that the previous step has left. */
export class Scenario {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #command: Command
  readonly #programs: ClientProgram[] = []
  #batchCount = 0

  constructor(cluster: Cluster, client: Client, command: Command) {
    this.#cluster = cluster
    this.#client = client
    this.#command = command
  }

  /** The end of each program's log. */
  get log(): string {
    return this.#programs.map(({ log }) => log).join('')
  }

  /** Runs the steps, and yields the name of each step that has passed. Throws if a step fails. */
  async *run(): AsyncGenerator<string> {
    await createTopicOn(this.#cluster, this.#client.name, 3)
    const producer = await this.#start('produce')
    const sent = [...this.#nextBatch(), ...this.#nextBatch()]
    await producer.write('send', sent)
    const stored = await this.#readLogs()
    assert.deepEqual(byKey(textsOf(stored)), byKey(sent))
    yield 'produce'

    const first = await this.#start('consume')
    await first.consumed(sent)
    assert.deepEqual(byPartition(first.records), stored)
    yield 'consume in a group'

    const consumer = await this.#shareWithSamsa(first, stored)
    yield "share a group with Samsa's consumer"

    const later = this.#nextBatch()
    await producer.write('send', later)
    await consumer.consumed(later)
    assert.deepEqual(byKey(textsOf(consumer.records)), byKey(later))
    yield 'resume from committed offsets'

    if (this.#client.hasTransactions) {
      await this.#transactions(consumer)
      yield 'commit and abort transactions'
    }

    await this.#leaderKill(producer, consumer)
    await Promise.all([producer.close(), consumer.close()])
    yield 'leader kill'
  }

  async end(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.kill()))
  }

  /** The client leads the group first. It then restarts, so that Samsa's consumer leads. Returns the new program. */
  async #shareWithSamsa(first: ClientProgram, stored: readonly PlacedRecord[]): Promise<ClientProgram> {
    await this.#committed(stored)
    const group = await MixedGroup.join(this.#cluster.addresses.join(), this.#client.name)
    try {
      await group.sharedBy(2)
      await group.deleteUnusedOffset()
      await first.close()
      await group.sharedBy(1)
      const second = await this.#start('consume')
      await group.sharedBy(2)
      await group.leave()
      return second
    } finally {
      await group.close()
    }
  }

  async #transactions(consumer: ClientProgram): Promise<void> {
    const [consumedBefore, storedBefore] = [textsOf(consumer.records), textsOf(await this.#readLogs())]
    const [first, aborted, last] = [this.#nextBatch(), this.#nextBatch(), this.#nextBatch()]
    const producer = await this.#start('transact')
    await producer.write('commit', first)
    await producer.write('abort', aborted)
    await producer.write('commit', last)
    await producer.close()
    await consumer.consumed(last)
    assert.deepEqual(byKey(textsOf(consumer.records)), byKey([...consumedBefore, ...first, ...last]))
    assert.deepEqual(byKey(textsOf(await this.#readLogs())), byKey([...storedBefore, ...first, ...aborted, ...last]))
  }

  /** Kills a leader while the producer keeps writing. The node stays down, so both clients must find the new leader. */
  async #leaderKill(producer: ClientProgram, consumer: ClientProgram): Promise<void> {
    const before = await this.#readLogs()
    const victim = (await this.#leaders()).find(({ partition }) => partition === before[0]?.partition)
    assert(victim !== undefined)
    const sent: string[] = []
    for (let round = 0; round < 10; round++) {
      const batch = this.#nextBatch()
      sent.push(...batch)
      await Promise.all([producer.write('send', batch), round === 3 && this.#cluster.kill(victim.nodeId)])
    }
    const stored = await this.#readLogs()
    const strings = textsOf(stored)
    assert.deepEqual(
      byKey(this.#client.isIdempotent ? strings : [...new Set(strings)]),
      byKey([...textsOf(before), ...sent]),
    )
    await consumer.consumed(sent)
    // A rebalance may deliver a record again, but always from the position at which it is stored.
    const positions = new Set(stored.map((record) => JSON.stringify(record)))
    assert.deepEqual(
      consumer.records.filter((record) => !positions.has(JSON.stringify(record))),
      [],
    )
    await this.#committed(stored)
  }

  /** Waits until the group has committed these records. The killed node may also have been the group's coordinator. */
  async #committed(records: readonly PlacedRecord[]): Promise<void> {
    const admin = new Admin({ bootstrapServers: this.#cluster.addresses.join() })
    const isCommitted = async (): Promise<boolean> => {
      const positions = await admin.listGroupOffsets(this.#client.name)
      return records.every(({ partition, offset }) =>
        positions.some((position) => position.partition === partition && position.nextOffset > offset),
      )
    }
    await until('the group has committed all records', isCommitted, 120_000).finally(() => admin.close())
  }

  /** Returns a new record for each key. */
  #nextBatch(): string[] {
    const batch = ++this.#batchCount
    return Array.from({ length: keyCount }, (_, key) => `key-${key}:batch-${batch}`)
  }

  async #start(role: Role): Promise<ClientProgram> {
    const program = await ClientProgram.start(this.#command, role, this.#cluster.addresses.join(), this.#client.name)
    this.#programs.push(program)
    return program
  }

  /** Asks the first node that is running for the leader of each partition. */
  async #leaders() {
    return until('every partition has a leader', async () => {
      for (const address of this.#cluster.addresses) {
        const wire = await connectTo(address).catch(() => undefined)
        if (wire === undefined) continue
        const request = { topics: [{ name: this.#client.name, topicId: zeroUuid }] }
        const { topics } = await wire.request(metadata, 12, request).finally(() => wire.close())
        const partitions = topics[0]?.partitions ?? []
        if (partitions.some(({ leaderId }) => leaderId < 0)) return undefined
        return partitions.map(({ partitionIndex, leaderId }) => ({ partition: partitionIndex, nodeId: leaderId }))
      }
      throw new Error('no node is running')
    })
  }

  /** Reads all records, including aborted ones, without the client under test. */
  async #readLogs(): Promise<PlacedRecord[]> {
    const records: PlacedRecord[] = []
    for (const { partition, nodeId } of await this.#leaders()) {
      const wire = await connectTo(this.#cluster.addresses[nodeId - 1] ?? '')
      const batches = await readPartition(wire, this.#client.name, partition).finally(() => wire.close())
      for (const { offset, key, value } of batches.flatMap((batch) => (isControl(batch) ? [] : readRecords(batch))))
        records.push({ partition, offset, text: `${String(key)}:${String(value)}` })
    }
    return byPartition(records)
  }
}
