/** Determines the topics to which the transforms of a source connector route its records. */
import { splitList } from '../../../config/define.ts'
import { topicRouter } from '../../connect/transforms/records.ts'

type Config = Readonly<Record<string, string>>

/** Returns names, and prefixes that end with `*`. A lone `*` means that the names depend only on the records. */
export function routedTopics(config: Config, topics: readonly string[]): readonly string[] {
  return splitList(config['transforms'] ?? '').reduce((current: readonly string[], alias) => {
    const setting = (name: string): string | undefined => config[`transforms.${alias}.${name}`]
    const routed = current.flatMap((topic) => route(topic, setting))
    return [...new Set(setting('predicate') === undefined ? routed : [...current, ...routed])]
  }, topics)
}

/** Cuts a template at its first variable part. */
const patternOf = (template: string): string => template.replace(/[$*].*/s, '*')

function route(topic: string, setting: (name: string) => string | undefined): readonly string[] {
  switch (setting('type')?.split('.').at(-1)) {
    case 'RegexRouter': {
      const [regex = '', replacement = ''] = [setting('regex'), setting('replacement')]
      // Some of the topics with a prefix may not match the expression.
      return topic.endsWith('*') ? [topic, patternOf(replacement)] : [topicRouter('regex', regex, replacement)(topic)]
    }
    case 'TimestampRouter':
      return [patternOf((setting('topic.format') ?? '${topic}-${timestamp}').replaceAll('${topic}', topic))]
    case 'EventRouter':
      return [topic, patternOf(setting('route.topic.replacement') ?? 'outbox.event.*')]
    default:
      return [topic]
  }
}
