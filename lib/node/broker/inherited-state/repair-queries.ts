/**
 * The questions that brokers ask partition leaders after `samsa quorum recover`, or after an election that may have
 * lost records, because the logs may then end at different times. The responses derive from the logs.
 */
import { generationOf } from '../../../common/generations.ts'
import type { Millis, NodeId, Offset, TopicPartition, LeaderEpoch } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import { bool, list, message, optional, sint32, sint64, text, type ValueOf } from '../../../common/message.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { messageCodec } from '../../rpc/message-codec.ts'
import { type Payload, PeerError } from '../../rpc/types.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import { transactionsTopic } from '../transactions/transaction-coordinator.ts'
import { recoveryOffset } from './recovery-offset.ts'

const question = message({
  topicId: [1, text],
  partition: [2, sint32],
  leaderEpoch: [3, sint32],
  /** The recovery generation to pass to `recoveryOffset`. If it is omitted, the query asks for open transactions. */
  generation: [4, optional(sint32)],
  lostAfter: [5, optional(sint32)],
})
const openTransaction = message({
  producerId: [1, sint64],
  producerEpoch: [2, sint32],
  isDecided: [3, bool],
  partitions: [4, list(message({ topic: [1, text], partitions: [2, list(sint32)] }))],
})
const result = message({
  isKnown: [1, bool],
  offset: [2, sint64],
  producerIds: [3, list(sint64)],
  open: [4, list(openTransaction)],
})
export const requestCodec = messageCodec(message({ questions: [1, list(question)] }))
export const responseCodec = messageCodec(message({ results: [1, list(result)] }))

type Question = ValueOf<typeof question>
type OpenTransaction = ValueOf<typeof openTransaction>
type Result = ValueOf<typeof result>

const unknown: Result = { isKnown: false, offset: -1, producerIds: [], open: [] }
const timeoutMs: Millis = 2000

/** A partition, and the recovery generation or the leader epoch in which a group stored its offset for it. */
export interface InheritedPosition extends TopicPartition {
  readonly generation: number | undefined
  readonly lostAfter: LeaderEpoch | undefined
}

/** Dependencies of the queries. */
export interface RepairQueryDeps {
  readonly nodeId: NodeId
  readonly image: () => MetadataImage
  readonly replicas: Pick<LocalReplicas, 'find'>
  /** Lists the unfinished transactions in a coordinator's partition, unless it is still loading. */
  readonly openProducers: (partition: number) => readonly OpenTransaction[] | undefined
  readonly askNode: AskNode | undefined
}

/** Returns whether a coordinator will end a transaction that is open in a partition. */
export type IsCoordinated = (
  producer: Pick<OpenTransaction, 'producerId' | 'producerEpoch'>,
  topic: string,
  partition: number,
) => boolean

/** Sends and handles the queries of one broker. */
export class RepairQueries {
  readonly #deps: RepairQueryDeps

  constructor(deps: RepairQueryDeps) {
    this.#deps = deps
  }

  /**
   * Returns the recovery offsets, with undefined where the leader is unavailable. A leader of an earlier release
   * sets no limit.
   */
  async recoveryOffsets(positions: readonly InheritedPosition[]): Promise<readonly (Offset | undefined)[]> {
    const questions = positions.map((position) => ({
      ...position,
      generation: position.generation ?? generationOf(position.lostAfter ?? 0),
    }))
    const results = await this.#askLeaders(questions, { ...unknown, isKnown: true, offset: Infinity })
    return results.map(({ isKnown, offset }) => (isKnown ? offset : undefined))
  }

  /** Asks the coordinators for their unfinished transactions. Returns undefined unless all of them respond. */
  async coordinatedProducers(): Promise<IsCoordinated | undefined> {
    const { topicId = '', partitions = [] } = this.#deps.image().topicsByName.get(transactionsTopic) ?? {}
    const results = await this.#askLeaders(
      partitions.map(({ partition }) => ({ topicId, partition, generation: undefined, lostAfter: undefined })),
      unknown,
    )
    if (!results.every(({ isKnown }) => isKnown)) return undefined
    const producerIds = new Set(results.flatMap((received) => received.producerIds))
    const transactions = new Map(results.flatMap(({ open }) => open).map((open) => [open.producerId, open]))
    return ({ producerId, producerEpoch }, topic, partition) => {
      const open = transactions.get(producerId)
      // Earlier releases send only the ids.
      if (open === undefined) return producerIds.has(producerId)
      // A busy producer always has a transaction, but that may be a later one.
      if (!open.isDecided && open.producerEpoch > producerEpoch) return false
      return open.partitions.some((named) => named.topic === topic && named.partitions.includes(partition))
    }
  }

  /** Responds to another broker. Throws MalformedMessageError. */
  respond({ header }: Payload): Payload {
    const results = requestCodec.decode(header).questions.map((asked) => this.#resultOf(asked))
    return { header: responseCodec.encode({ results }), attachments: [] }
  }

  #resultOf(asked: Question): Result {
    const partition = this.#deps.replicas.find(asked, 'leader', asked.leaderEpoch)
    if (typeof partition === 'string') return unknown
    if (asked.generation !== undefined)
      return { ...unknown, isKnown: true, offset: recoveryOffset(partition.log, asked.generation, asked.lostAfter) }
    const open = this.#deps.openProducers(asked.partition)
    if (open === undefined) return unknown
    return { ...unknown, isKnown: true, producerIds: open.map(({ producerId }) => producerId), open }
  }

  /** Sends one request to each leader, and returns the results in the order of the questions. */
  async #askLeaders(
    questions: readonly Omit<Question, 'leaderEpoch'>[],
    ifUnsupported: Result,
  ): Promise<readonly Result[]> {
    const { topicsById } = this.#deps.image()
    const byLeader = new Map<NodeId, (Question & { readonly index: number })[]>()
    for (const [index, asked] of questions.entries()) {
      const { leader = -1, leaderEpoch = -1 } = topicsById.get(asked.topicId)?.partitions[asked.partition] ?? {}
      if (leader !== -1) addTo(byLeader, leader, { ...asked, leaderEpoch, index })
    }
    const results = questions.map(() => unknown)
    await Promise.all(
      Array.from(byLeader, async ([leader, own]) => {
        const received = await this.#ask(leader, own).catch((error: unknown) =>
          error instanceof PeerError && error.kind === 'unsupported' ? own.map(() => ifUnsupported) : [],
        )
        for (const [i, { index }] of own.entries()) results[index] = received[i] ?? unknown
      }),
    )
    return results
  }

  async #ask(leader: NodeId, questions: readonly Question[]): Promise<readonly Result[]> {
    const { nodeId, askNode } = this.#deps
    if (leader === nodeId || askNode === undefined) return questions.map((asked) => this.#resultOf(asked))
    const { header } = await askNode(leader, { header: requestCodec.encode({ questions }), attachments: [] }, timeoutMs)
    return responseCodec.decode(header).results
  }
}
