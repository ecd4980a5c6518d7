/** `/api/schemas`: subjects with their versions and rules, each in one response, for the web UI. */
import { Hono } from 'hono'
import * as v from 'valibot'
import {
  type CheckResult,
  subjectPath,
  unlessNotFound,
  type VersionJson,
} from '../../../client/schemas/registry-client.ts'
import { listSubjects, type SubjectSummary } from '../../../client/schemas/subject-list.ts'
import { schemaTypes } from '../../../schema/types.ts'
import { body, schemaRules } from '../input.ts'
import type { Kafka } from '../kafka.ts'

/** The number of versions whose text is included. Older versions are available from the registry's own routes. */
const maxVersions = 20

/** The response of `GET /api/schemas`. */
export interface SubjectsJson {
  readonly subjects: readonly SubjectSummary[]
}

/** The response of `GET /api/schemas/SUBJECT`. */
export interface SubjectJson {
  readonly subject: string
  /** The compatibility level and the mode that apply, whether the subject has its own or inherits them. */
  readonly compatibility: string
  readonly mode: string
  /** The numbers of all versions, in ascending order. */
  readonly versionNumbers: readonly number[]
  /** The newest versions, newest first. */
  readonly versions: readonly VersionJson[]
}

/** The response of `POST /api/schemas/SUBJECT/preview`: what registering a schema would do. */
export interface SchemaPreview extends CheckResult {
  /** The version that already has this schema. */
  readonly existing: number | undefined
  /** The latest version, or undefined for a new subject. */
  readonly latest: number | undefined
  readonly compatibility: string
}

const newSchema = v.strictObject({
  schema: v.string(),
  schemaType: v.picklist(schemaTypes),
  references: v.array(v.strictObject({ name: v.string(), subject: v.string(), version: v.number() })),
})

/** Creates the schema routes under `/api`. */
export function schemaRoutes({ registry }: Kafka): Hono {
  const routes = new Hono()
  routes.get('/schemas', async (context) =>
    context.json({ subjects: await listSubjects(registry, 'live') } satisfies SubjectsJson),
  )
  routes.get('/schemas/:subject', async (context) => {
    const subject = context.req.param('subject')
    const inherited = `${encodeURIComponent(subject)}?defaultToGlobal=true`
    const versionNumbers = await registry.request<number[]>('GET', `${subjectPath(subject)}/versions`)
    const [{ compatibilityLevel: compatibility }, { mode }, versions] = await Promise.all([
      registry.request<{ compatibilityLevel: string }>('GET', `/config/${inherited}`),
      registry.request<{ mode: string }>('GET', `/mode/${inherited}`),
      Promise.all(
        versionNumbers
          .slice(-maxVersions)
          .reverse()
          .map((version) => registry.version(subject, version)),
      ),
    ])
    return context.json({ subject, compatibility, mode, versionNumbers, versions } satisfies SubjectJson)
  })
  routes.post('/schemas/:subject/preview', async (context) => {
    const subject = context.req.param('subject')
    const schema = await body(context, newSchema, schemaRules)
    const [check, existing, latest, config] = await Promise.all([
      registry.check(subject, schema),
      registry.lookUp(subject, schema),
      unlessNotFound(registry.version(subject)),
      registry.request<{ compatibilityLevel: string }>(
        'GET',
        `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`,
      ),
    ])
    const versions = { existing: existing?.version, latest: latest?.version }
    return context.json({ ...check, ...versions, compatibility: config.compatibilityLevel } satisfies SchemaPreview)
  })
  return routes
}
