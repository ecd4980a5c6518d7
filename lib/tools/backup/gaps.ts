/** Computes with the gaps of a backup, and describes them in the same words for all commands. */
import type { Offset } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import type { Gap, Manifest, MissingRange } from './manifest.ts'
import { topicSettings } from './topic-settings.ts'

export const transactionsTopic = '__transaction_state'

const maxDescribedGaps = 20

export function endOf({ to }: MissingRange): Offset {
  return to ?? Infinity
}

/** Removes the offsets [from, to) from missing ranges. Returns undefined if nothing remains. */
export function withoutRange(
  gaps: readonly MissingRange[] | undefined,
  from: Offset,
  to: Offset,
): readonly MissingRange[] | undefined {
  const remaining = (gaps ?? []).flatMap((gap) => [
    ...(gap.from < from ? [{ ...gap, to: Math.min(endOf(gap), from) }] : []),
    ...(endOf(gap) > to ? [{ ...gap, from: Math.max(gap.from, to) }] : []),
  ])
  return remaining.length === 0 ? undefined : remaining
}

/** Returns a line for each of some gaps of a backup, followed by their consequences. */
export function describeGaps(backup: Manifest, gaps: readonly Gap[]): readonly string[] {
  const topics = new Map(backup.topics.map((topic) => [topic.name, topic]))
  const lines = gaps.slice(0, maxDescribedGaps).map((gap) => {
    const { topic, partition, from, to, reason } = gap
    const name = `${topic}/${partition}`
    if (topic === transactionsTopic)
      return `${name} was unavailable or had a stuck commit, so its transactions may be unfinished.`
    if (!topics.has(topic))
      return `${name} or the state of one of its groups was unavailable, so offsets of its groups are missing.`
    const offsets =
      to === null ? `all offsets from ${from} on` : to === from + 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`
    return `${name} lacks ${offsets}, ${reason === 'offline' ? 'because it was offline' : 'which its leader could not read'}.`
  })
  if (gaps.length > lines.length) lines.push(`--json also lists ${plural(gaps.length - lines.length, 'more gap')}.`)
  const isCompacted = ({ topic }: Gap): boolean => {
    const saved = topics.get(topic)
    return saved !== undefined && topicSettings(saved.configs, backup).compacts
  }
  if (gaps.some(isCompacted))
    lines.push('A gap in a compacted topic can hide updates and tombstones, so keys may have old or deleted values.')
  if (gaps.length > 0 && backup.hasTransactions === true)
    lines.push('Transactions may be split: the backup can have some of their records and offsets, but lack others.')
  return lines
}

/** Returns a sentence about the excluded topics of a backup, or undefined if there are none. */
export function describeExclusions({ id, excludedTopics = [], hasTransactions }: Manifest): string | undefined {
  if (excludedTopics.length === 0) return undefined
  const names = excludedTopics.map((name) => `"${name}"`).join(', ')
  const split = hasTransactions === true ? ' A transaction that wrote to an excluded topic is split.' : ''
  return `backup ${id} excludes the ${excludedTopics.length === 1 ? 'topic' : 'topics'} ${names}.${split}`
}
