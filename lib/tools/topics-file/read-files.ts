/** Reads topics files. */
import { dirname, isAbsolute, join } from 'node:path'
import type { DeclaredSchema, DeclaredTopic } from '../topic-changes/declared-topic.ts'
import { Failure, usageFailure } from '../common/failure.ts'
import { inputName, readText } from '../common/input.ts'
import { plural } from '../../common/quantities.ts'
import type { DeclaredAccess } from '../access/declared-access.ts'
import type { AccessReader, AccessSources } from './read-access.ts'
import { parseTopics, type TopicSpec } from './parse.ts'

/** Reads the schemas of a topic. Their paths are relative to `folder`. Throws Failure. */
export async function withSchemas(topic: TopicSpec, folder: string): Promise<DeclaredTopic> {
  if (topic.schemaFiles === undefined || topic.isAbsent) return topic
  const { readSchemaFile } = await import('../common/schema-files.ts')
  const { withImports } = await import('../common/schema-imports.ts')
  const schemas: DeclaredSchema[] = []
  for (const [part, path] of Object.entries(topic.schemaFiles)) {
    if (path === undefined) continue
    const file = isAbsolute(path) ? path : join(folder, path)
    const read = await readSchemaFile(file)
      .then((json) => withImports(file, json))
      .catch((error: unknown) => {
        throw error instanceof Failure ? error.with({ message: `${topic.where}: ${error.message}` }) : error
      })
    schemas.push({ subject: `${topic.name}-${part}`, ...read })
  }
  return { ...topic, schemas }
}

/** The state that topics files declare. */
export interface Declarations {
  readonly topics: readonly DeclaredTopic[]
  /** Undefined if the files declare only topics. */
  readonly access: DeclaredAccess | undefined
  /** Whether the files declare access, even if it was not read. */
  readonly hasAccess: boolean
}

/** Reads all files, and their access only with `sources`. Throws a Failure that lists every error. */
export async function readTopicsFiles(files: readonly string[], sources?: AccessSources): Promise<Declarations> {
  let access: AccessReader | undefined
  let hasAccess = false
  const topics = new Map<string, DeclaredTopic>()
  const mistakes: string[] = []
  for (const file of files) {
    const name = inputName(file)
    const parsed = parseTopics(await readText(file))
    const errors = parsed.mistakes.map(({ line, text }) => ({ line, text }))
    for (const topic of parsed.topics) {
      const earlier = topics.get(topic.name)
      if (earlier === undefined)
        topics.set(topic.name, await withSchemas({ ...topic, where: `${name}:${topic.line}` }, dirname(file)))
      else
        errors.push({
          line: topic.line,
          text: `topic "${topic.name}" is already declared at ${earlier.where}; remove one.`,
        })
    }
    hasAccess ||= parsed.access.length > 0
    if (sources !== undefined)
      for (const section of parsed.access) {
        access ??= new (await import('./read-access.ts')).AccessReader(sources)
        errors.push(...(await access.add(section, file)))
      }
    errors.sort((a, b) => a.line - b.line)
    mistakes.push(...errors.map(({ line, text }) => `${name}:${line}: ${text}`))
  }
  if (mistakes.length > 0) throw mistakesFailure(mistakes)
  return { topics: [...topics.values()], access: access?.declared, hasAccess }
}

function mistakesFailure(mistakes: readonly string[]): Failure {
  return usageFailure(`found ${plural(mistakes.length, 'error')}; no topics were changed:`, mistakes.join('\n'))
}
