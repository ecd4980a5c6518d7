/** Warns about changes of topics that succeed, but probably do not have the intended effect. */
import type { NewTopic } from '../../../client/admin/topics.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { plural } from '../../../common/quantities.ts'
import { failureOf } from '../../common/failure.ts'
import { isSameValue } from '../../topic-changes/config-values.ts'
import { ownConfigs, type TopicState } from '../../topic-changes/plan.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import { say } from '../shared/output.ts'

const minIsrConfig = 'min.insync.replicas'
/** The timeout of the requests for a warning, which must not hold up a change that has succeeded. */
const longestMs = 5000

/** The requested settings of a topic. They take precedence over its state, so that a dry run warns too. */
interface Change {
  readonly name: string
  readonly replicas?: number | undefined
  readonly configs: Readonly<Record<string, string>>
}

/** Warns about each changed topic that has its own `min.insync.replicas` above its replication factor. */
export async function warnOfMinIsr(cluster: Cluster, changes: readonly Change[], timeoutMs: number): Promise<void> {
  const affected = changes.filter(({ replicas, configs }) => replicas !== undefined || minIsrConfig in configs)
  const open = affected.filter(({ replicas, configs }) => replicas === undefined || !(minIsrConfig in configs))
  const states = await statesOf(cluster, open, timeoutMs).catch(() => undefined)
  for (const { name, replicas, configs } of affected) {
    const state = states?.get(name)
    const own = state && ownConfigs(state).find((entry) => entry.name === minIsrConfig)
    const minIsr = Number(configs[minIsrConfig] ?? own?.value)
    const factor = replicas ?? state?.replicas.reduce((a, b) => Math.min(a, b), Infinity) ?? Infinity
    if (minIsr > factor)
      say(
        `samsa: warning: topic "${name}" has ${minIsrConfig}=${minIsr}, but only ${plural(factor, 'replica')}. A record cannot have ${minIsr} copies, and older versions of Kafka reject all writes with acks=all.`,
      )
  }
}

/** Warns about each existing topic that differs from the settings with which it was to be created. */
export async function warnOfDifferences(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  { partitions, replicationFactor, assignments, configs }: Omit<NewTopic, 'name'>,
  timeoutMs: number,
): Promise<void> {
  const states = await statesOf(cluster, Object.keys(configs).length === 0 ? [] : topics, timeoutMs).catch(
    (error: unknown) => {
      say(`samsa: warning: the configs of the existing topics were not compared: ${failureOf(error).message}`)
    },
  )
  for (const topic of topics) {
    const layout = topic.partitions.map(({ replicas }) => replicas.join(':')).join()
    const other = topic.partitions.find(
      ({ replicas }) => replicationFactor !== -1 && replicas.length !== replicationFactor,
    )
    const requested = assignments?.map((ids) => ids.join(':')).join() ?? layout
    const differences = [
      [-1, topic.partitions.length].includes(partitions)
        ? []
        : `${plural(topic.partitions.length, 'partition')} instead of ${partitions}`,
      other === undefined ? [] : `${plural(other.replicas.length, 'replica')} instead of ${replicationFactor}`,
      requested === layout ? [] : `the replicas ${layout} instead of ${requested}`,
      Object.entries(configs).flatMap(([name, wanted]) => {
        const value = states?.get(topic.name)?.configs.find((entry) => entry.name === name)?.value ?? wanted
        return isSameValue(value, wanted) ? [] : `${name}=${value} instead of ${wanted}`
      }),
    ].flat()
    if (differences.length > 0)
      say(`samsa: warning: topic "${topic.name}" already exists with ${differences.join(', ')}, and was not changed.`)
  }
}

async function statesOf(
  cluster: Cluster,
  topics: readonly { readonly name: string }[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, TopicState>> {
  const names = topics.map(({ name }) => name)
  return names.length === 0 ? new Map() : readTopicStates(cluster, names, Math.min(timeoutMs, longestMs))
}
