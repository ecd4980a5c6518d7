/**
 * Runs the cases of transaction-table.ts against a cluster, and prints the responses. It needs three new nodes, and
 * commands that kill and later start the third node. While that node is down, markers for its partitions are delayed.
 *
 *     node kafka-transactions.fixture.js PORT 'kill command' > test/node/coordinator/kafka-transactions.txt
 */
import { execSync } from 'node:child_process'
import { encodeTransaction } from '../../../lib/node/broker/transactions/transaction-format.ts'
import { partitionOfKey } from '../../../lib/common/partition-of-key.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { encodeRequest } from '../../../lib/protocol/frames.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../../../lib/protocol/schema.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { findCoordinator } from '../../../lib/protocol/schemas/10-find-coordinator.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { initProducerId } from '../../../lib/protocol/schemas/22-init-producer-id.ts'
import { addPartitionsToTxn } from '../../../lib/protocol/schemas/24-add-partitions-to-txn.ts'
import { endTxn } from '../../../lib/protocol/schemas/26-end-txn.ts'
import { describeTransactions } from '../../../lib/protocol/schemas/65-describe-transactions.ts'
import { decodeKnown } from '../../support/response-errors.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'
import {
  type Answer,
  type Cell,
  cells,
  type Coordinator,
  type Identity,
  lastEpoch,
  print,
} from './transaction-table.ts'

const firstPort = Number(process.argv[2])
const killThird = process.argv[3] ?? ''
const stateTopic = '__transaction_state'
const run = Date.now().toString(36)
const topics = { ready: `ready-${run}`, stuck: `stuck-${run}` }
const workers = 24

/** A worker's connections, one for each node. */
class Nodes {
  readonly #wires = new Map<number, Promise<Wire>>()

  async request<A extends ApiSchema>(
    node: number,
    api: A,
    version: number,
    value: RequestInput<A>,
  ): Promise<ResponseOf<A>> {
    let wire = this.#wires.get(node)
    if (wire === undefined) this.#wires.set(node, (wire = Wire.open(firstPort + node - 1)))
    // Only this client id may write to internal topics.
    const frame = encodeRequest(api, version, 0, '__admin_client', value)
    return decodeKnown(api, version, await (await wire).requestFrame(frame))
  }

  async close(): Promise<void> {
    for (const wire of this.#wires.values()) (await wire).close()
  }
}

const main = new Nodes()

async function leaders(name: string): Promise<readonly number[]> {
  const response = await main.request(1, metadata, 9, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  })
  const result = response.topics[0]?.partitions ?? []
  return result.toSorted((a, b) => a.partitionIndex - b.partitionIndex).map(({ leaderId }) => leaderId)
}

class RemoteCoordinator implements Coordinator {
  readonly #id: string
  readonly #nodes: Nodes
  readonly #leaders: readonly number[]

  constructor(id: string, nodes: Nodes, stateLeaders: readonly number[]) {
    this.#id = id
    this.#nodes = nodes
    this.#leaders = stateLeaders
  }

  /** Sends a request, and retries it while a newly elected coordinator is loading. */
  async #ask<A extends ApiSchema>(
    api: A,
    version: number,
    value: RequestInput<A>,
    read: (response: ResponseOf<A>) => Answer,
  ): Promise<Answer> {
    const node = this.#leaders[partitionOfKey(this.#id, this.#leaders.length)] ?? 1
    return until('a coordinator', async () => {
      const response = read(await this.#nodes.request(node, api, version, value))
      return !/COORDINATOR/.test(response.error) && response
    })
  }

  init({ producerId, producerEpoch }: Identity): Promise<Answer> {
    const value = { transactionalId: this.#id, transactionTimeoutMs: 60_000, producerId, producerEpoch }
    return this.#ask(initProducerId, 5, value, ({ errorCode, ...identity }) => ({
      error: errorName(errorCode),
      ...identity,
    }))
  }

  #join(producer: Identity, version: number, topic: keyof typeof topics, verifyOnly: boolean): Promise<Answer> {
    const named = [{ name: topics[topic], partitions: [0] }]
    const value = {
      transactions: [{ transactionalId: this.#id, ...producer, verifyOnly, topics: named }],
      v3AndBelowTransactionalId: this.#id,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: named,
    }
    return this.#ask(addPartitionsToTxn, version, value, (response) => {
      const results = version < 4 ? response.resultsByTopicV3AndBelow : response.resultsByTransaction[0]?.topicResults
      return { error: errorName(results?.[0]?.resultsByPartition[0]?.partitionErrorCode ?? -1) }
    })
  }

  add(producer: Identity, version: number, topic: keyof typeof topics): Promise<Answer> {
    return this.#join(producer, version < 2 ? 3 : 5, topic, false)
  }

  verify(producer: Identity, topic: keyof typeof topics): Promise<Answer> {
    return this.#join(producer, 5, topic, true)
  }

  end(producer: Identity, version: number, outcome: 'commit' | 'abort'): Promise<Answer> {
    const value = { transactionalId: this.#id, ...producer, committed: outcome === 'commit' }
    return this.#ask(endTxn, version < 2 ? 4 : 5, value, ({ errorCode, producerId, producerEpoch }) => ({
      error: errorName(errorCode),
      producerId,
      producerEpoch,
    }))
  }

  async #isIn(state: RegExp): Promise<boolean> {
    let result = ''
    await this.#ask(describeTransactions, 0, { transactionalIds: [this.#id] }, ({ transactionStates: [one] }) => {
      result = one?.transactionState ?? ''
      return { error: errorName(one?.errorCode ?? 0) }
    })
    return state.test(result)
  }

  async completed(): Promise<void> {
    await until('the end of a transaction', () => this.#isIn(/^Complete/))
  }
}

/** Stores producers whose epochs are exhausted, for the next coordinator of their partitions to load. */
async function store(ids: readonly { readonly id: string; readonly producerId: number }[], partitions: number) {
  const timestamp = Date.now()
  for (const { id, producerId } of ids) {
    const value = {
      state: 'Empty',
      producerId,
      producerEpoch: lastEpoch,
      lastProducerEpoch: -1,
      previousProducerId: -1,
      nextProducerId: -1,
      timeoutMs: 60_000,
      partitions: [],
      lastUpdateMs: timestamp,
      startMs: -1,
      version: 2,
    } as const
    const records = buildBatch([{ ...encodeTransaction({ transactionalId: id, value }), timestamp }])
    const response = await main.request(3, produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: stateTopic, partitionData: [{ index: partitionOfKey(id, partitions), records }] }],
    })
    const error = errorName(response.responses[0]?.partitionResponses[0]?.errorCode ?? -1)
    if (error !== 'NONE') throw new Error(`${id}: ${error}`)
  }
}

await until('a coordinator', async () => {
  const response = await main.request(1, findCoordinator, 4, { keyType: 1, coordinatorKeys: [run], key: run })
  return response.coordinators[0]?.errorCode === 0
})
await main.request(1, createTopics, 5, {
  timeoutMs: 30_000,
  validateOnly: false,
  topics: Object.entries(topics).map(([kind, name]) => ({
    name,
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [{ partitionIndex: 0, brokerIds: kind === 'stuck' ? [3] : [1, 2] }],
    configs: [],
  })),
})
for (const name of [...Object.values(topics), stateTopic])
  await until(`leaders of ${name}`, async () => {
    const result = await leaders(name)
    return result.length > 0 && result.every((leader) => leader > 0)
  })
const before = await leaders(stateTopic)
// The third node coordinates the stored producers, so that another node loads them when the third node is killed.
const questions = cells.map((cell, i) => {
  for (let n = 0; ; n++) {
    const id = `${run}-${i}-${n}`
    if (!cell.isLast || before[partitionOfKey(id, before.length)] === 3)
      return { cell, id, first: { producerId: cell.isLast ? 50_000_000 + i : -1, producerEpoch: lastEpoch } }
  }
})
await store(
  questions.filter(({ cell }) => cell.isLast).map(({ id, first }) => ({ id, producerId: first.producerId })),
  before.length,
)
execSync(killThird, { stdio: 'ignore' })
const after = await until('other leaders', async () => {
  const result = await leaders(stateTopic)
  return result.every((leader) => leader === 1 || leader === 2) && result
})
await until('no leader', async () => (await leaders(topics.stuck))[0] === -1)
const answers = new Map<Cell, string>(cells.map((cell) => [cell, '']))
let next = 0
const work = async (): Promise<void> => {
  const nodes = new Nodes()
  for (let question = questions[next++]; question !== undefined; question = questions[next++]) {
    const { cell, id, first } = question
    const response = cell.ask(new RemoteCoordinator(id, nodes, after), first)
    answers.set(cell, await response.catch((error: unknown) => `failed: ${String(error)}`))
  }
  await nodes.close()
}
await Promise.all(Array.from({ length: workers }, work))
await main.close()
process.stdout.write(print(answers))
