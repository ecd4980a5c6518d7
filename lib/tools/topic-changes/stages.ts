/** The stages in which topics are created, altered and deleted. */
import type { Outcome } from '../../client/admin/changes.ts'
import { alterConfigs, type ConfigChange } from '../../client/admin/configs.ts'
import {
  createPartitions,
  createTopics,
  deleteTopics,
  type NewTopic,
  protectedTopics,
} from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import { deletionProtectionMessage } from '../../common/deletion-protection.ts'
import { type Action, forEachResource, type Settle, type Stage } from '../common/change.ts'
import { untilWritable } from '../common/writable-topics.ts'

/** The maximum number of topics per request. */
const batchSize = 100

/** Creates topics. The caller waits for their leaders. */
export function creationStage(cluster: Cluster, topics: readonly NewTopic[], timeoutMs: number): Stage {
  const send = (validateOnly: boolean): Action =>
    inBatches(topics, (batch) => createTopics(cluster, batch, timeoutMs, validateOnly))
  return {
    part: 'topic',
    names: topics.map(({ name }) => name),
    isIrreversible: false,
    isAtomic: true,
    validate: send(true),
    perform: send(false),
  }
}

/** Sets and resets the configs of topics. */
export function configStage(
  cluster: Cluster,
  changes: ReadonlyMap<string, readonly ConfigChange[]>,
  timeoutMs: number,
): Stage {
  const send = (validateOnly: boolean): Action =>
    forEachResource((name) =>
      alterConfigs(cluster, { type: 'topic', name }, changes.get(name) ?? [], timeoutMs, validateOnly),
    )
  return {
    part: 'configs',
    names: [...changes.keys()],
    isIrreversible: false,
    isAtomic: true,
    validate: send(true),
    perform: send(false),
  }
}

/** Increases the partition counts of topics from `from` to `count`, and waits for the new leaders. */
export function partitionStage(
  cluster: Cluster,
  topics: readonly { readonly name: string; readonly from: number; readonly count: number }[],
  timeoutMs: number,
): Stage {
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  return {
    part: 'partitions',
    names: [...byName.keys()],
    isIrreversible: true,
    isAtomic: true,
    validate: inBatches(topics, (batch) => createPartitions(cluster, batch, timeoutMs, true)),
    perform: inBatches(topics, async (batch) => {
      const outcomes = await createPartitions(cluster, batch, timeoutMs)
      const grown = outcomes.flatMap(({ name, error }) => (error === undefined ? (byName.get(name) ?? []) : []))
      const counts = new Map(grown.map(({ name, count }) => [name, count]))
      await untilWritable(cluster, counts, timeoutMs, (name) => byName.get(name)?.from ?? 0)
      return outcomes
    }),
    async isReached(name, { error }) {
      if (error !== 'INVALID_PARTITIONS') return false
      const {
        topics: [topic],
      } = await cluster.retry(timeoutMs, () => cluster.metadata([name]))
      return topic?.partitions.length === byName.get(name)?.count
    },
  }
}

/** Deletes topics. */
export function deletionStage(cluster: Cluster, names: readonly string[], timeoutMs: number): Stage {
  return {
    part: 'topic',
    names,
    isIrreversible: true,
    isAtomic: true,
    validate: checkRemovable(cluster, timeoutMs),
    async perform(selected, settle) {
      for (const batch of batches(selected, batchSize))
        for (const { name, error } of await deleteTopics(cluster, batch, timeoutMs)) settle(name, error)
    },
    // The id was looked up just before, so another process has deleted this very topic.
    isReached: (_, { error }) => error === 'UNKNOWN_TOPIC_ID',
  }
}

/** Returns an action that checks that topics exist, and are not protected from deletion. */
export function checkRemovable(cluster: Cluster, timeoutMs: number): Action {
  return async (names, settle) => {
    const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
    const kept = await protectedTopics(cluster, names, timeoutMs)
    for (const { name, error } of topics)
      if (error !== 'NONE') settle(name, new ResponseError(error, answeredBy))
      else if (kept.has(name))
        settle(name, new ResponseError('POLICY_VIOLATION', answeredBy, deletionProtectionMessage(name)))
  }
}

/** Sends batches, and halves one with too many partitions. Only the cluster knows the limit and the default count. */
function inBatches<Topic extends { readonly name: string }>(
  all: readonly Topic[],
  send: (topics: readonly Topic[]) => Promise<readonly Outcome<unknown>[]>,
): Action {
  const request = async (topics: readonly Topic[], settle: Settle): Promise<void> => {
    const tooLarge = new Set<string>()
    for (const { name, error } of await send(topics))
      if (topics.length > 1 && error?.error === 'POLICY_VIOLATION') tooLarge.add(name)
      else settle(name, error)
    const again = topics.filter(({ name }) => tooLarge.has(name))
    for (const half of batches(again, Math.ceil(again.length / 2))) await request(half, settle)
  }
  return async (names, settle) => {
    const selected = new Set(names)
    for (const batch of batches(
      all.filter(({ name }) => selected.has(name)),
      batchSize,
    ))
      await request(batch, settle)
  }
}

function* batches<T>(all: readonly T[], size: number): Generator<readonly T[]> {
  for (let index = 0; index < all.length; index += size) yield all.slice(index, index + size)
}
