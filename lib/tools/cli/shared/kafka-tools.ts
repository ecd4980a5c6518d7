/** Makes a command that is called by the name of one of Kafka's tools select what that tool would select. */
import type { Cluster } from '../../../client/cluster.ts'
import { usageFailure } from '../../common/failure.ts'
import { say } from './output.ts'

/** The hidden flag that marks topic names as the regular expressions of kafka-topics.sh. */
export const kafkaNamesFlag = '--kafka-names'

/** Returns the command line with Kafka's defaults. Options that only Samsa has keep Samsa's result. */
export function withKafkaDefaults(path: readonly string[], words: readonly string[]): readonly string[] {
  const isFlag = (word: string, flag: string): boolean => word === flag || word.startsWith(`${flag}=`)
  const unless = (flags: readonly string[], ...added: readonly string[]): readonly string[] =>
    flags.some((flag) => words.some((word) => isFlag(word, flag))) ? [] : added
  const without = (...flags: readonly string[]): readonly string[] => words.filter((word) => !flags.includes(word))
  switch (path.join(' ')) {
    case 'topic list':
      return [
        ...path,
        ...unless(['--json', '--quiet', '-q'], '--quiet', ...unless(['--exclude-internal'], '--internal')),
        ...without('--exclude-internal'),
      ]
    case 'topic describe':
    case 'topic alter':
    case 'topic delete':
      return [...path, kafkaNamesFlag, ...without('--exclude-internal')]
    case 'group list':
      return [
        ...path,
        ...unless(['--json', '--state', '--type'], '--quiet'),
        ...unless(['--json', '--type'], '--type', 'classic,consumer'),
        ...words,
      ]
    case 'group members':
      return [...path, ...without('--describe')]
    case 'group describe': {
      const rest = without('--members', '--state', '--offsets', '--all-groups')
      if (words.includes('--members')) return ['group', 'members', ...rest]
      if (words.includes('--all-groups'))
        return ['group', ...(words.includes('--state') ? ['list'] : ['lag', '--by', 'partition']), ...rest]
      return ['group', words.includes('--json') || words.includes('--state') ? 'describe' : 'lag', ...rest]
    }
    case 'consume':
      return [
        ...path,
        ...unless(['--from', '--until', '--exit-at-end', '-e', '--share-group'], '--from', 'end'),
        ...unless(['--isolation', '--share-group'], '--isolation', 'uncommitted'),
        ...words,
      ]
    default:
      return [...path, ...words]
  }
}

/**
 * Throws Failure for a name that makes sense only as a regular expression. Expanding the expressions instead
 * would make existing scripts delete more than before.
 */
export async function rejectKafkaPatterns(
  names: readonly string[],
  cluster: Cluster,
  timeoutMs: number,
): Promise<void> {
  const advice = `Use "samsa topic" with the names of the topics. "samsa topic delete" also takes patterns such as 'tmp-*'.`
  for (const name of names) {
    if (/[^\w.-]/.test(name))
      throw usageFailure(`"${name}" is a regular expression, which this alias does not support.`, advice)
    if (!name.includes('.')) continue
    const expression = new RegExp(`^${name}$`)
    const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
    const other = topics.find((topic) => topic.name !== name && expression.test(topic.name))
    if (other === undefined) continue
    const difference = `for Kafka's tool, "${name}" also matches topic "${other.name}".`
    if (!topics.some((topic) => topic.name === name)) throw usageFailure(difference, advice)
    say(`samsa: warning: ${difference} This command uses only "${name}".`)
  }
}
