/** Creates the initial topics of a test cluster. */
import { executePlan, fittedTo, planFor } from '../topic-changes/apply.ts'
import type { DeclaredTopic } from '../topic-changes/declared-topic.ts'
import { warn } from '../../common/system-deps.ts'
import { usageFailure } from '../common/failure.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import { parseTopics, type TopicSpec } from '../topics-file/parse.ts'
import { readTopicsFiles, withSchemas } from '../topics-file/read-files.ts'
import type { TestNodes } from './nodes.ts'

const timeoutMs = 30_000

/**
 * Parses a topics file or an inline `topics` object, and returns a function that creates the topics and waits for their
 * leaders. Both steps throw Failure. A file may be written for a larger cluster, so its replication factors are capped
 * at the number of nodes.
 */
export async function prepareTopics(
  topics: string | object,
  nodeCount: number,
): Promise<(nodes: TestNodes) => Promise<void>> {
  const declared =
    typeof topics === 'string'
      ? await topicsOfFile(topics)
      : await Promise.all(declaredTopics(topics, nodeCount).map((topic) => withSchemas(topic, '.')))
  return async (nodes) => {
    const brokers = [...nodes.running.values()].flatMap(({ client }) => client ?? [])
    const [failed] = await queryNodes(brokers, timeoutMs, async (cluster) => {
      const fitted = fittedTo(nodes.ids.length, declared)
      return executePlan(cluster, fitted, await planFor(cluster, fitted, { wait: true }, timeoutMs), timeoutMs, false)
    })
    if (failed !== undefined) throw failed.failure
  }
}

async function topicsOfFile(file: string): Promise<readonly DeclaredTopic[]> {
  const { topics, hasAccess } = await readTopicsFiles([file])
  if (hasAccess)
    warn(`createCluster() ignores the ACLs, quotas and users in ${file}. "samsa exec --topics" applies them.`)
  return topics
}

/** Validates an inline `topics` object with the topics file parser, which accepts JSON because it is valid YAML. */
function declaredTopics(topics: object, nodeCount: number): readonly TopicSpec[] {
  if (Array.isArray(topics))
    throw usageFailure(
      'topics must be an object, not an array.',
      'Map each name to its settings: { orders: { partitions: 6 } }.',
    )
  const parsed = parseTopics(JSON.stringify({ topics }))
  if (parsed.mistakes.length > 0) throw usageFailure(parsed.mistakes.map(({ text }) => `topics: ${text}`).join('\n'))
  for (const { name, replicas = 1 } of parsed.topics)
    if (replicas > nodeCount)
      throw usageFailure(
        `topics: "${name}" cannot have ${replicas} replicas on ${nodeCount === 1 ? 'one node' : `${nodeCount} nodes`}.`,
        `Create the cluster with { nodes: ${replicas} }.`,
      )
  return parsed.topics.map((topic) => ({ ...topic, where: 'topics' }))
}
