/** Expands the names and patterns that `samsa topic` accepts. */
import { viewTopics } from '../../../client/admin/views.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { exit, Failure } from '../../common/failure.ts'
import { noteGap } from '../shared/incomplete.ts'
import { rejectKafkaPatterns } from '../shared/kafka-tools.ts'

/** The topics that a command line selects. */
export interface Selection {
  readonly names: readonly string[]
  /** The topics that a pattern has selected. */
  readonly matched: readonly string[]
  /** The reason why the patterns may have missed some topics. */
  readonly incomplete?: string | undefined
}

const isPattern = (word: string): boolean => /[*?]/.test(word)

/** Expands the patterns among `words`. Throws Failure if one matches nothing, except with `--if-exists`. */
export async function selectTopics(
  cluster: Cluster,
  words: readonly string[],
  flags: { readonly kafkaNames?: true; readonly ifExists?: true },
  timeoutMs: number,
): Promise<Selection> {
  if (flags.kafkaNames === true) await rejectKafkaPatterns(words, cluster, timeoutMs)
  const patterns = words.filter(isPattern)
  if (patterns.length === 0) return { names: words, matched: [] }
  const { visible, gap } = await viewTopics(cluster, 'userTopics', timeoutMs)
  noteGap(gap)
  const existing = visible.filter((topic) => !isHiddenTopic(topic)).map(({ name }) => name)
  const matched = patterns.flatMap((pattern) => {
    const matches = existing.filter((name) => regexOf(pattern).test(name))
    if (matches.length === 0 && flags.ifExists !== true)
      throw new Failure(exit.notFound, `no topic matches "${pattern}".`, {
        advice: '"*" matches any string, and "?" matches one character. "samsa topic list" shows all topics.',
      })
    return matches
  })
  const names = [...new Set([...words.filter((word) => !isPattern(word)), ...matched])].sort()
  return { names, matched: [...new Set(matched)], incomplete: gap?.message }
}

/** Converts a pattern, in which `*` matches any string and `?` matches one character. */
export function regexOf(pattern: string): RegExp {
  const source = pattern
    .replaceAll(/[^\w*?-]/g, String.raw`\$&`)
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return new RegExp(`^${source}$`)
}
