/** Plans and executes the registration of the schemas that topics files name. */
import type { Cluster } from '../../client/cluster.ts'
import { RegistryResponseError } from '../../client/schemas/errors.ts'
import { openRegistry } from '../../client/schemas/open-registry.ts'
import type { RegistryClient } from '../../client/schemas/registry-client.ts'
import { failureOf } from '../common/failure.ts'
import { findingsOf, planSchema, type SchemaPlan, withVersions } from '../common/schema-plan.ts'
import type { FailedStep } from './execution.ts'
import type { Plan, Rejection, SchemaStep } from './plan.ts'
import type { DeclaredSchema, DeclaredTopic } from './declared-topic.ts'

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
  const outdated = new Set<string>()
  for (const { name: topic, schemas = [] } of declared)
    for (const declaredSchema of schemas) {
      const planned = await planDeclared(registry, topic, declaredSchema)
      if (!('root' in planned)) {
        rejections.push(planned)
        continue
      }
      for (const one of [...planned.imports, planned.root]) {
        const { subject, file, schema, warnings, existing } = one
        const rival = steps.find((step) => step.subject === subject && step.schema.schema !== schema.schema)
        if (existing !== undefined) for (const warning of warnings) outdated.add(`${file}: ${warning}`)
        else if (rival === undefined)
          steps.push({
            kind: 'schema',
            topic,
            subject,
            file,
            schema,
            warnings,
            ...(one !== planned.root && { isImport: true }),
          })
        else
          rejections.push({
            topic,
            message: `imports ${file}, which differs from ${rival.file}.`,
            advice: `Both belong to subject "${subject}". Use one file, or import them by different paths.`,
          })
      }
    }
  const rejected = new Set(rejections.map(({ topic }) => topic))
  const subjects = new Set<string>()
  const accepted = [...plan.steps, ...steps]
    .filter(({ topic }) => !rejected.has(topic))
    .filter((step) => step.kind !== 'schema' || (!subjects.has(step.subject) && subjects.add(step.subject)))
  return { ...plan, steps: accepted, rejections, ...(outdated.size > 0 && { outdatedSchemas: [...outdated] }) }
}

async function planDeclared(
  registry: RegistryClient,
  topic: string,
  declared: DeclaredSchema,
): Promise<SchemaPlan | Rejection> {
  const { subject, file } = declared
  try {
    const plan = await planSchema(registry, subject, declared)
    const { isCompatible, errors } = findingsOf(plan)
    if (isCompatible) return plan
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
  const registered = new Set<string>()
  for (const step of steps) {
    const { topic, subject, schema } = step
    // If the step of an import has failed, the next plan decides about the files that need it.
    if (schema.references?.some((one) => one.version === -1 && !registered.has(one.subject)) === true) continue
    try {
      await registry.register(subject, await withVersions(registry, step))
      registered.add(subject)
    } catch (error) {
      failed.push({ topic, failure: failureOf(error) })
    }
  }
  return failed
}
