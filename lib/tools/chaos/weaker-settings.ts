/** Compares the settings that a run tests with the settings that the cluster's applications get. */
import { describeConfigs } from '../../client/admin/configs.ts'
import { newTopicDefaults } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { plural } from '../../common/quantities.ts'
import { describeDurability, durabilityOf, isWeaker } from './core/durability.ts'
import { type ClusterSettings, type RunOptions, topicConfigsOf } from './run.ts'
import { topicDurabilities } from './topic-durability.ts'

/** Failed runs leave such topics behind. */
const topicOfRun = /^(samsa-)?chaos-\d+-/

/** Returns the results of `compareDurability` and `sessionTimeoutOf`. Throws KafkaError. */
export async function compareSettings(cluster: Cluster, options: RunOptions): Promise<ClusterSettings> {
  return { ...(await compareDurability(cluster, options)), sessionTimeoutMs: await sessionTimeoutOf(cluster, options) }
}

/** Returns whether the run's topic allows unclean elections, and warnings about weaker topics. Throws KafkaError. */
export async function compareDurability(cluster: Cluster, options: RunOptions): Promise<ClusterSettings> {
  const timeoutMs = options.recoveryMs
  const defaults = await newTopicDefaults(cluster, options.topic, timeoutMs)
  const own = Object.entries(topicConfigsOf(options)).map(([name, value]) => ({ name, value }))
  const tested = durabilityOf(options.replicas, [...own, ...defaults.configs])
  const topics = await topicDurabilities(cluster, null, timeoutMs)
  const [first, ...others] = topics.filter((topic) => !topicOfRun.test(topic.name) && isWeaker(topic, tested))
  const warnings: string[] = []
  const ofNewTopics = durabilityOf(defaults.replicas, defaults.configs)
  if (isWeaker(ofNewTopics, tested))
    warnings.push(`New topics get weaker settings than this run tested: ${describeDurability(ofNewTopics)}.`)
  if (first !== undefined) {
    const more =
      others.length === 0 ? '' : ` ${plural(others.length, 'other topic is', 'other topics are')} weaker too.`
    warnings.push(
      `Topic "${first.name}" has weaker settings than this run tested: ${describeDurability(first)}.${more}`,
    )
  }
  return { isUnclean: tested.isUnclean === true, warnings }
}

/** Returns the time after which the controller fences a silent broker. Throws KafkaError. */
export async function sessionTimeoutOf(cluster: Cluster, options: RunOptions): Promise<number | undefined> {
  const broker = { type: 'broker', name: String(options.brokers[0]?.id) } as const
  const [session] = await describeConfigs(cluster, broker, options.recoveryMs, ['broker.session.timeout.ms'])
  return Number(session?.value) || undefined
}
