/** Makes a command that is called by the name of one of Kafka's tools select what that tool would select. */
import type { Cluster } from '../../../client/cluster.ts'
import { usageFailure } from '../../common/failure.ts'

/** The hidden flag that marks topic names as the regular expressions of kafka-topics.sh. */
export const kafkaNamesFlag = '--kafka-names'

/** Returns the command line with Kafka's defaults. Options that only Samsa has keep Samsa's result. */
export function withKafkaDefaults(path: readonly string[], words: readonly string[]): readonly string[] {
  const isFlag = (word: string, flag: string): boolean => word === flag || word.startsWith(`${flag}=`)
  const unless = (flags: readonly string[], ...added: readonly string[]): readonly string[] =>
    flags.some((flag) => words.some((word) => isFlag(word, flag))) ? [] : added
  switch (path.join(' ')) {
    case 'topic list':
      return [...path, ...unless(['--json', '--quiet', '-q'], '--quiet', '--internal'), ...words]
    case 'topic describe':
    case 'topic alter':
    case 'topic delete':
      return [...path, kafkaNamesFlag, ...words]
    case 'group list':
      return [
        ...path,
        ...unless(['--json', '--state', '--type'], '--quiet'),
        ...unless(['--json', '--type'], '--type', 'classic,consumer'),
        ...words,
      ]
    case 'group describe':
      return words.includes('--json') ? [...path, ...words] : ['group', 'lag', ...words]
    case 'consume':
      return [
        ...path,
        ...unless(['--from', '--exit-at-end', '-e', '--share-group'], '--from', 'end'),
        ...unless(['--isolation', '--share-group'], '--isolation', 'uncommitted'),
        ...words,
      ]
    default:
      return [...path, ...words]
  }
}

/**
 * Throws Failure if kafka-topics.sh could select other topics than the named ones. Expanding the expressions instead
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
    if (other !== undefined)
      throw usageFailure(`for Kafka's tool, "${name}" also matches topic "${other.name}".`, advice)
  }
}
