/** Reads and changes connector offsets for the REST API: source offsets, or the offsets of a sink's consumer group. */
import { commitOffsets, deleteOffsets, fetchOffsets } from '../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { kindOf } from './connectors.ts'
import { resetMetadata, sinkGroup } from './sink-task.ts'
import { sourceTransactions } from './source-task.ts'
import type { StoredConnector } from './state.ts'
import { ConfigError, type SourceCoordinates } from './types.ts'
import type { Worker } from './worker.ts'

const timeoutMs = 10_000

/** An offset to set. A null offset is deleted. */
export interface OffsetChange {
  readonly partition: SourceCoordinates
  readonly offset: SourceCoordinates | null
}

/** Reads a connector's offsets. Throws KafkaError. */
export async function readOffsets(
  { cluster, state }: Worker,
  name: string,
  { config }: StoredConnector,
): Promise<readonly OffsetChange[]> {
  if (kindOf(config) !== 'sink') return state.offsets(name)
  const group = new GroupCoordinator(cluster, sinkGroup(name, config))
  return (await fetchOffsets(group, null, timeoutMs)).map(({ topic, partition, offset }) => ({
    partition: { kafka_topic: topic, kafka_partition: partition },
    offset: { kafka_offset: offset },
  }))
}

/** Changes the offsets of a stopped connector. Throws ConfigError and KafkaError. */
export async function changeOffsets(
  { cluster, state, options }: Worker,
  name: string,
  { config }: StoredConnector,
  changes: readonly OffsetChange[],
): Promise<void> {
  if (kindOf(config) !== 'sink') {
    // Fence any task that is still shutting down, so that it cannot overwrite the new offsets.
    const transactions = sourceTransactions(cluster, options.settings['group.id'], name)
    const producer = await transactions.begin()
    for (const { partition, offset } of changes) {
      const { topic, ...record } = state.offsetRecord(name, partition, offset)
      await producer.append(topic, record)
    }
    return transactions.commit()
  }
  const group = new GroupCoordinator(cluster, sinkGroup(name, config))
  const offsets = changes.map(({ partition: { kafka_topic: topic, kafka_partition: partition }, offset }) => ({
    topic: String(topic),
    metadata: resetMetadata,
    partition: wholeNumber('kafka_partition', partition),
    offset: offset === null ? -1 : wholeNumber('kafka_offset', offset['kafka_offset']),
  }))
  const set = offsets.filter(({ offset }) => offset >= 0)
  const deleted = offsets.filter(({ offset }) => offset < 0)
  // The sink must not mistake a deliberate reset for lost offsets.
  if (deleted.length > 0 || changes.length === 0) await state.resetTopics(name)
  const outcomes = [
    ...(set.length === 0 ? [] : await commitOffsets(group, set, timeoutMs)),
    ...(deleted.length === 0 ? [] : await deleteOffsets(group, deleted, timeoutMs)),
  ]
  const failure = outcomes.find(({ error }) => error !== undefined)?.error
  if (failure !== undefined) throw failure
}

function wholeNumber(name: string, value: SourceCoordinates[string] | undefined): number {
  if (/^\d{1,15}$/.test(String(value))) return Number(value)
  throw new ConfigError(`"${name}" must be a whole number.`)
}
