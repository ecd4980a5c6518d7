/** Plans a program for the topics of a cluster. */
import type { Plan } from '../core/types.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Graph } from '../core/graph.ts'
import { internalTopic, planOf } from '../plan.ts'
import { ResponseError } from '../../../client/errors.ts'

const requestMs: Millis = 30_000

/** Builds the plan for the cluster's current topics. Throws KafkaError or ProgramError. */
export async function planIn(cluster: Cluster, graph: Graph): Promise<Plan> {
  const names = graph.steps.flatMap((step) => {
    if (step.kind === 'keyBy') return internalTopic(graph.name, step.name, 'repartition')
    return step.kind === 'stream' || step.kind === 'table' ? step.topic : []
  })
  const { topics } = await cluster.retry(requestMs, () => cluster.metadata([...new Set(names)]))
  for (const { name: topic, error } of topics)
    if (error === 'TOPIC_AUTHORIZATION_FAILED') throw new ResponseError(error, '', null, { topic, operation: 'read' })
  const counts = new Map(
    topics.flatMap(({ name, error, partitions }) => (error === 'NONE' ? [[name, partitions.length]] : [])),
  )
  const countOf = (topic: string): number | undefined => counts.get(topic)
  return planOf(graph, countOf, countOf)
}
