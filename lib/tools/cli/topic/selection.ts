/** Expands the names and patterns that `samsa topic` accepts. */
import { type Gap, viewTopics } from '../../../client/admin/views.ts'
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

/** Whether a word is a pattern instead of a name. No topic name has these characters. */
export const isPattern = (word: string): boolean => /[*?]/.test(word)

/** Expands the patterns among `words`. Throws Failure if one matches nothing, except with `--if-exists`. */
export async function selectTopics(
  cluster: Cluster,
  words: readonly string[],
  flags: { readonly kafkaNames?: true; readonly ifExists?: true },
  timeoutMs: number,
): Promise<Selection> {
  if (flags.kafkaNames === true) await rejectKafkaPatterns(words, cluster, timeoutMs)
  const {
    unmatched: [unmatched],
    gap,
    ...selection
  } = await matchTopics(cluster, words, timeoutMs)
  noteGap(gap)
  if (unmatched === undefined || flags.ifExists === true) return selection
  throw new Failure(exit.notFound, `no topic matches "${unmatched}".`, {
    advice: '"*" matches any string, and "?" matches one character. "samsa topic list" shows all topics.',
  })
}

/** Expands the patterns among `words`, and also returns those that match nothing. */
export async function matchTopics(
  cluster: Cluster,
  words: readonly string[],
  timeoutMs: number,
): Promise<Selection & { readonly unmatched: readonly string[]; readonly gap?: Gap | undefined }> {
  const patterns = words.filter(isPattern)
  if (patterns.length === 0) return { names: words, matched: [], unmatched: [] }
  const { visible, gap } = await viewTopics(cluster, 'userTopics', timeoutMs)
  const existing = visible.filter((topic) => !isHiddenTopic(topic)).map(({ name }) => name)
  const matches = patterns.map(regexOf).map((expression) => existing.filter((name) => expression.test(name)))
  const matched = [...new Set(matches.flat())]
  const names = [...new Set([...words.filter((word) => !isPattern(word)), ...matched])].sort()
  const unmatched = patterns.filter((_, index) => matches[index]?.length === 0)
  return { names, matched, unmatched, gap, incomplete: gap?.message }
}

/** Converts a pattern, in which `*` matches any string and `?` matches one character. */
export function regexOf(pattern: string): RegExp {
  const source = pattern
    .replaceAll(/[^\w*?-]/g, String.raw`\$&`)
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return new RegExp(`^${source}$`)
}
