/** Reads topics files. */
import { dirname, isAbsolute, join } from 'node:path'
import type { DeclaredSchema, DeclaredTopic } from '../topic-changes/declared-topic.ts'
import { Failure, usageFailure } from '../common/failure.ts'
import { inputName, readText } from '../common/input.ts'
import { plural } from '../../common/quantities.ts'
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

/** Reads the topics of all files. Throws a Failure that lists every error. */
export async function readTopicsFiles(files: readonly string[]): Promise<readonly DeclaredTopic[]> {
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
    errors.sort((a, b) => a.line - b.line)
    mistakes.push(...errors.map(({ line, text }) => `${name}:${line}: ${text}`))
  }
  if (mistakes.length > 0) throw mistakesFailure(mistakes)
  return [...topics.values()]
}

function mistakesFailure(mistakes: readonly string[]): Failure {
  return usageFailure(`found ${plural(mistakes.length, 'error')}; no topics were changed:`, mistakes.join('\n'))
}
