/** Reads topics files. */
import { type Failure, usageFailure } from '../common/failure.ts'
import { inputName, readText } from '../common/input.ts'
import { plural } from '../../common/quantities.ts'
import { parseTopics, type TopicSpec } from './parse.ts'

/** A topic, and where it is declared: `topics.yaml:12`. */
export interface DeclaredTopic extends TopicSpec {
  readonly where: string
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
      if (earlier === undefined) topics.set(topic.name, { ...topic, where: `${name}:${topic.line}` })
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
