/** Decides cheaply whether an optional check for schemas is worthwhile. */
import { schemasTopic } from '../../common/topic-names.ts'
import type { Cluster } from '../cluster.ts'
import { connectTcp } from '../tcp.ts'

/** Resolves with false if a cluster certainly has no schemas that this client can reach. Rejects with KafkaError. */
export async function mayHaveSchemas(cluster: Cluster): Promise<boolean> {
  const { registry, login, connect } = cluster.deps
  if (registry !== undefined) return true
  // Apache Kafka logs an error for the request of the built-in registry.
  if (!(await cluster.anyBroker()).isSamsa) return false
  // Few users may describe the topic, and the audit log would record each denial.
  if (login !== undefined || connect !== connectTcp) return true
  return (await cluster.metadata([schemasTopic])).topics[0]?.error !== 'UNKNOWN_TOPIC_OR_PARTITION'
}
