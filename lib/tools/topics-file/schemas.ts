/** Plans and executes the registration of the schemas that topics files name. */
import type { Cluster } from '../../client/cluster.ts'
import { RegistryResponseError } from '../../client/schemas/errors.ts'
import { openRegistry } from '../../client/schemas/open-registry.ts'
import type { RegistryClient } from '../../client/schemas/registry-client.ts'
import { failureOf } from '../common/failure.ts'
import { withReferences } from '../common/schema-files.ts'
import type { FailedStep } from './execution.ts'
import type { Plan, Rejection, SchemaStep } from './plan.ts'
import type { DeclaredSchema, DeclaredTopic } from './read-files.ts'

/** Adds a step for each schema that its subject lacks. A topic with an unacceptable schema is rejected as a whole. */
export async function withSchemaSteps(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  plan: Plan,
  timeoutMs: number,
): Promise<Plan> {
  const registry = openRegistry(cluster, undefined, timeoutMs)
  const steps: SchemaStep[] = []
  const rejections = [...plan.rejections]
  for (const { name: topic, schemas = [] } of declared)
    for (const schema of schemas) {
      const planned = await planSchema(registry, topic, schema)
      if (planned !== undefined && 'kind' in planned) steps.push(planned)
      else if (planned !== undefined) rejections.push(planned)
    }
  const rejected = new Set(rejections.map(({ topic }) => topic))
  return { ...plan, steps: [...plan.steps, ...steps].filter(({ topic }) => !rejected.has(topic)), rejections }
}

async function planSchema(
  registry: RegistryClient,
  topic: string,
  { subject, file, json }: DeclaredSchema,
): Promise<SchemaStep | Rejection | undefined> {
  try {
    const schema = await withReferences(registry, json)
    if ((await registry.lookUp(subject, schema)) !== undefined) return undefined
    const { isCompatible, errors, warnings } = await registry.check(subject, schema)
    if (isCompatible) return { kind: 'schema', topic, subject, file, schema, warnings }
    return {
      topic,
      message: `has the schema ${file}, which is not compatible with subject "${subject}".`,
      advice: errors.join('\n'),
    }
  } catch (error) {
    if (!(error instanceof RegistryResponseError)) throw error
    return { topic, message: `has the schema ${file}, which the schema registry rejects.`, advice: error.message }
  }
}

/** Registers schemas, and returns the steps that failed. */
export async function registerSchemas(
  cluster: Cluster,
  steps: readonly SchemaStep[],
  timeoutMs: number,
): Promise<FailedStep[]> {
  const registry = openRegistry(cluster, undefined, timeoutMs)
  const failed: FailedStep[] = []
  for (const { topic, subject, schema } of steps)
    await registry
      .register(subject, schema)
      .catch((error: unknown) => failed.push({ topic, failure: failureOf(error) }))
  return failed
}
