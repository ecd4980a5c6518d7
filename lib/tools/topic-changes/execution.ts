/** Executes the steps of a plan against a cluster. */
import type { Cluster } from '../../client/cluster.ts'
import { groupByTopic } from '../../client/topic-partition.ts'
import { untilWritable } from '../common/writable-topics.ts'
import type { Failure } from '../common/failure.ts'
import type { Step } from './plan.ts'
import { runChange } from '../common/change.ts'
import { creationStage, configStage, partitionStage, deletionStage } from './stages.ts'
import { replicaStage } from './replica-stage.ts'

/** A step that failed. */
export interface FailedStep {
  readonly topic: string
  readonly failure: Failure
}

type StepOf<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>

/**
 * Executes all steps, and waits until every new partition has a leader. With `validateOnly`, the cluster only validates
 * the steps, as far as the Kafka protocol allows.
 */
export async function executeSteps(
  cluster: Cluster,
  steps: readonly Step[],
  timeoutMs: number,
  validateOnly: boolean,
): Promise<readonly FailedStep[]> {
  const of = <Kind extends Step['kind']>(kind: Kind): readonly StepOf<Kind>[] =>
    steps.filter((step): step is StepOf<Kind> => step.kind === kind)
  const mode = validateOnly ? 'validate' : 'perform'
  const created = of('create').map(({ topic: name, partitions, replicas, configs }) => ({
    name,
    partitions: partitions ?? -1,
    replicationFactor: replicas ?? -1,
    configs,
  }))
  const configs = groupByTopic(of('config').map(({ topic, name, to: value }) => ({ topic, name, value })))
  const grown = of('partitions').map(({ topic: name, from, to: count }) => ({ name, from, count }))
  const deleted = of('delete').map(({ topic }) => topic)
  const stages = [
    creationStage(cluster, created, timeoutMs),
    configStage(cluster, configs, timeoutMs),
    partitionStage(cluster, grown, timeoutMs),
    ...Array.from(new Set(of('replicas').map(({ to }) => to)), (factor) =>
      replicaStage(
        cluster,
        of('replicas').flatMap(({ topic, to }) => (to === factor ? topic : [])),
        factor,
        timeoutMs,
      ),
    ),
    deletionStage(cluster, deleted, timeoutMs),
  ]
  const failures = new Map(await runChange(stages, mode))
  if (!validateOnly) {
    // A deleted topic may have been in the way of a new one, as "a.b" is for "a_b".
    const again = deleted.length === 0 ? [] : created.filter(({ name }) => failures.has(name))
    for (const { name } of again) failures.delete(name)
    for (const [name, failure] of await runChange([creationStage(cluster, again, timeoutMs)], mode))
      failures.set(name, failure)
    await untilWritable(
      cluster,
      new Map(created.flatMap(({ name }) => (failures.has(name) ? [] : [[name, 1]]))),
      timeoutMs,
    )
  }
  return Array.from(failures, ([topic, failure]) => ({ topic, failure }))
}
