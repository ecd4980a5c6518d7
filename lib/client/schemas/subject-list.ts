/** Lists the subjects of a schema registry, for `samsa schema list` and the web UI. */
import type { SchemaType } from '../../schema/types.ts'
import type { RegistryClient, VersionJson } from './registry-client.ts'

/** A subject with its latest version. */
export interface SubjectSummary {
  readonly subject: string
  readonly schemaType: SchemaType
  readonly version: number
  readonly id: number
  /** Whether all versions are soft-deleted. */
  readonly deleted: boolean
}

/** Returns the subjects of all contexts in alphabetical order. `all` includes soft-deleted subjects. */
export async function listSubjects(registry: RegistryClient, selection: 'live' | 'all'): Promise<SubjectSummary[]> {
  const summaries = new Map<string, SubjectSummary>()
  for (const deleted of selection === 'all' ? [true, false] : [false]) {
    const latest = await registry.list<VersionJson>(`/schemas?subjectPrefix=:*:&latestOnly=true&deleted=${deleted}`)
    for (const { subject, schemaType = 'AVRO', version, id } of latest)
      summaries.set(subject, { subject, schemaType, version, id, deleted })
  }
  return [...summaries.values()].sort((a, b) => (a.subject < b.subject ? -1 : 1))
}
