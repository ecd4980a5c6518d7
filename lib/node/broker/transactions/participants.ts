/** Sends join requests to transaction coordinators, batched into one message per node and event loop turn. */
import { addTo } from '../../../common/lists.ts'
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { NamedPartitions, NodeId, TopicPartition } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { Debounced } from '../../../io/debounced.ts'
import type { Join } from './peer-messages.ts'
import type { LocalTransactionCoordinator } from './transaction-coordinator.ts'
import type { Participation } from './types.ts'

/** Dependencies of `Participants`. */
export interface ParticipantsDeps {
  readonly nodeId: NodeId
  readonly image: () => MetadataImage
  readonly coordinator: Pick<LocalTransactionCoordinator, 'handle' | 'coordinatorOf'>
  /** Sends joins to another node, and returns one error code per partition. Rejects if the node cannot be reached. */
  readonly ask: (coordinator: NodeId, joins: readonly Join[]) => Promise<readonly ErrorName[]>
}

interface PendingJoin {
  readonly join: Join
  readonly answer: (errors: readonly ErrorName[]) => void
}

/** Routes the join requests of a broker to the local or a remote coordinator. */
export class Participants implements Participation {
  readonly #deps: ParticipantsDeps
  #pendingJoins = new Map<NodeId, PendingJoin[]>()
  readonly #send = new Debounced(() => this.#sendAll())

  constructor(deps: ParticipantsDeps) {
    this.#deps = deps
  }

  join(...[transactionalId, producerId, producerEpoch, partitions, how]: Parameters<Participation['join']>) {
    const join: Join = { transactionalId, producerId, producerEpoch, partitions, how }
    const { error, nodeId } = this.#deps.coordinator.coordinatorOf(transactionalId)
    if (error !== 'NONE') return Promise.resolve(partitions.map(() => error))
    if (nodeId === this.#deps.nodeId) return this.#joinHere(join)
    return new Promise<readonly ErrorName[]>((answer) => {
      addTo(this.#pendingJoins, nodeId, { join, answer })
      this.#send.schedule()
    })
  }

  #sendAll(): void {
    for (const [nodeId, pendingJoins] of this.#pendingJoins) void this.#ask(nodeId, pendingJoins)
    this.#pendingJoins = new Map()
  }

  async #ask(nodeId: NodeId, pendingJoins: readonly PendingJoin[]): Promise<void> {
    let errors: readonly ErrorName[] = []
    try {
      errors = await this.#deps.ask(
        nodeId,
        pendingJoins.map(({ join }) => join),
      )
    } catch {
      // The partitions get COORDINATOR_NOT_AVAILABLE below, and the producer retries.
    }
    let index = 0
    for (const { join, answer } of pendingJoins)
      answer(join.partitions.map(() => errors[index++] ?? 'COORDINATOR_NOT_AVAILABLE'))
  }

  /** Handles the joins from another node. Returns one error code per partition, in request order. */
  async answer(joins: readonly Join[]): Promise<readonly ErrorName[]> {
    return (await Promise.all(joins.map((join) => this.#joinHere(join)))).flat()
  }

  async #joinHere({
    transactionalId,
    producerId,
    producerEpoch,
    partitions,
    how,
  }: Join): Promise<readonly ErrorName[]> {
    const names = partitions.map(({ topicId }) => this.#deps.image().topicsById.get(topicId)?.name)
    if (names.includes(undefined)) return partitions.map(() => 'UNKNOWN_TOPIC_OR_PARTITION')
    const request = { transactionalId, producerId, producerEpoch, partitions: byTopic(partitions, names) }
    try {
      const { error, missing = [] } = await this.#deps.coordinator.handle(
        how === 'add' ? { ...request, kind: 'addPartitions', version: 2 } : { ...request, kind: 'verifyPartitions' },
      )
      if (error !== 'NONE') return partitions.map(() => error)
      return partitions.map(({ partition }, i) =>
        missing.some(({ topic, partitions: indexes }) => topic === names[i] && indexes.includes(partition))
          ? 'TRANSACTION_ABORTABLE'
          : 'NONE',
      )
    } catch (error) {
      if (error instanceof ApiError) return partitions.map(() => error.error)
      throw error
    }
  }
}

function byTopic(partitions: readonly TopicPartition[], names: readonly (string | undefined)[]): NamedPartitions[] {
  const indexesByTopic = new Map<string, number[]>()
  partitions.forEach(({ partition }, i) => addTo(indexesByTopic, names[i] ?? '', partition))
  return Array.from(indexesByTopic, ([topic, indexes]) => ({ topic, partitions: indexes }))
}
