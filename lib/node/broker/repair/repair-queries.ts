/**
 * The questions that brokers ask partition leaders after `samsa quorum recover`, because the logs may have been copied
 * at different times. The responses derive from the logs, so the repair stores no additional state.
 */
import { generationOf } from '../../../common/generations.ts'
import type { Millis, NodeId, Offset, ProducerId, TopicPartition } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import { bool, list, message, optional, sint32, sint64, text, type ValueOf } from '../../../common/message.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { messageCodec } from '../../rpc/message-codec.ts'
import { type Payload, PeerError } from '../../rpc/types.ts'
import type { PartitionLog } from '../../../../storage/types.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import { transactionsTopic } from '../transactions/transaction-coordinator.ts'

const question = message({
  topicId: [1, text],
  partition: [2, sint32],
  leaderEpoch: [3, sint32],
  /** The recovery generation to pass to `recoveryOffset`. If it is omitted, the query asks for open transactions. */
  generation: [4, optional(sint32)],
})
const result = message({ isKnown: [1, bool], offset: [2, sint64], producerIds: [3, list(sint64)] })
export const requestCodec = messageCodec(message({ questions: [1, list(question)] }))
export const responseCodec = messageCodec(message({ results: [1, list(result)] }))

type Question = ValueOf<typeof question>
type Result = ValueOf<typeof result>

const unknown: Result = { isKnown: false, offset: -1, producerIds: [] }
const timeoutMs: Millis = 2000

/** A partition, and the recovery generation in which a group stored its offset for that partition. */
export interface InheritedPosition extends TopicPartition {
  readonly generation: number
}

/** Dependencies of the queries. */
export interface RepairQueryDeps {
  readonly nodeId: NodeId
  readonly image: () => MetadataImage
  readonly replicas: Pick<LocalReplicas, 'find'>
  /** Lists the producers with unfinished transactions in a coordinator's partition, unless it is still loading. */
  readonly openProducers: (partition: number) => readonly ProducerId[] | undefined
  readonly askNode: AskNode | undefined
}

/**
 * Returns the recovery offset of a generation: the end of the records that survived the quorum recovery which ended
 * that generation. The records of later generations start at this offset.
 */
export function recoveryOffset({ epochs, logEndOffset }: PartitionLog, generation: number): Offset {
  return epochs.entries.find(({ epoch }) => generationOf(epoch) > generation)?.startOffset ?? logEndOffset
}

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
    const results = await this.#askLeaders(positions, { ...unknown, isKnown: true, offset: Infinity })
    return results.map(({ isKnown, offset }) => (isKnown ? offset : undefined))
  }

  /** Returns the producers whose transactions a coordinator will end, or undefined unless all coordinators respond. */
  async coordinatedProducers(): Promise<ReadonlySet<ProducerId> | undefined> {
    const { topicId = '', partitions = [] } = this.#deps.image().topicsByName.get(transactionsTopic) ?? {}
    const results = await this.#askLeaders(
      partitions.map(({ partition }) => ({ topicId, partition, generation: undefined })),
      unknown,
    )
    return results.every(({ isKnown }) => isKnown)
      ? new Set(results.flatMap(({ producerIds }) => producerIds))
      : undefined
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
      return { ...unknown, isKnown: true, offset: recoveryOffset(partition.log, asked.generation) }
    const producerIds = this.#deps.openProducers(asked.partition)
    return producerIds === undefined ? unknown : { ...unknown, isKnown: true, producerIds }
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
