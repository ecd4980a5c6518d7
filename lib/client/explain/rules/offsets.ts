/** Rules for committed offsets that are out of range, missing, moving backward, or left over from another topic. */
import { shellWord } from '../../../common/shell-word.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { recentMs, stepsOf } from '../commit-rhythm.ts'
import { formatPartitions, formatTime, formatTimes, type Remedy } from '../finding.ts'
import { subscribedTopics } from '../group-evidence.ts'
import { lagOf } from '../lag-trend.ts'
import { expectedBy } from '../membership.ts'
import type { Assigned } from '../owners.ts'
import { type Case, isEmpty, partitionsOf, type Rule, topicFlag, where } from './rule.ts'

/** Detects offsets of topics that no member subscribes to. */
export const unsubscribedTopic: Rule = (group) => {
  const { name, at, open, all } = group
  if (group.group.state !== 'Stable') return undefined
  const subscribed = subscribedTopics(group.group)
  const topic = open.find(({ partition, state }) => !subscribed.has(partition.topic) && state !== 'onTime')?.partition
    .topic
  if (topic === undefined) return undefined
  const old = partitionsOf(open).filter((partition) => partition.topic === topic)
  const lastCommitAt = Math.max(0, ...old.map(({ commits }) => commits.at(-1)?.at ?? 0))
  const current = partitionsOf(all).filter((partition) => subscribed.has(partition.topic))
  // If the topics were consumed at the same time, the consumers of this one may have been a separate application.
  const hasSwitched =
    current.some(({ commits }) => commits.length > 0) &&
    current.every(({ commits }) => (commits[0]?.at ?? Infinity) > lastCommitAt)
  const isGrowing = old.some(
    ({ ends, end }) => (ends.findLast((point) => point.at < at - 29_000) ?? ends[0])?.offset !== end,
  )
  const isLeftover = hasSwitched && !isGrowing
  return {
    cause: 'unsubscribed topic',
    health: isLeftover ? 'healthy' : 'uncertain',
    sentences: [
      `${name} has offsets for "${topic}", which none of its members subscribes to, so the group shows lag for records that it will not consume.`,
      ...(isLeftover ? ['The group has moved to other topics, and these offsets are left over.'] : []),
    ],
    observations: [
      `The members subscribe to ${enumeration([...subscribed].sort().map((other) => `"${other}"`)) || 'no topic'}.`,
      `The lag of "${topic}" is ${count(lagOf(old))}, and the topic has received ${isGrowing ? 'new' : 'no'} records recently.`,
      ...(lastCommitAt === 0
        ? []
        : [
            `The last commit for "${topic}" was at ${formatTime(lastCommitAt, at)}${hasSwitched ? ', before the first commit for the current topics' : ''}.`,
          ]),
    ],
    possibleCauses: isLeftover
      ? []
      : [
          `The application no longer needs "${topic}". In that case, only the reported lag is wrong, and deleting these offsets corrects it.`,
          `The consumers of "${topic}" have stopped, or the topic was dropped from the subscription by mistake. Check the application's list of topics.`,
        ],
    remedies: hasSwitched
      ? [
          {
            purpose: `To discard the group's position in "${topic}" (no records are deleted)`,
            command: `samsa group delete-offsets ${shellWord(name)} --topic ${topic}`,
          },
        ]
      : [],
    partitions: old,
  }
}

/** Detects records that were deleted before the group committed them. */
export const recordsRemoved: Rule = (group) => {
  const { name, at, open } = group
  const entries = open.filter(
    ({ partition: { committed, start } }) => committed !== null && start !== null && committed < start,
  )
  const affected = partitionsOf(entries)
  const [first] = affected
  if (first === undefined) return undefined
  const lost = affected.reduce((sum, { committed, start }) => sum + (start ?? 0) - (committed ?? 0), 0)
  const movedAt = entries[0]?.movedAt
  const isRunning = movedAt !== undefined && !isEmpty(group) && entries[0]?.state === 'onTime'
  const reset = {
    purpose: 'To resume at the earliest offset, stop the consumers and run',
    command: `samsa group reset ${shellWord(name)} ${topicFlag(affected)} --to-earliest --execute`,
  }
  return {
    cause: 'records removed',
    health: 'unhealthy',
    sentences: [
      `${name} has fallen behind the start of ${formatPartitions(affected)}: up to ${plural(lost, 'record was', 'records were')} deleted, by retention or by a request, before the group committed them.`,
      isRunning
        ? 'The group is running, but records are deleted before it consumes them. Speed up the consumers, or increase the retention.'
        : 'Depending on auto.offset.reset, consumers resume at the earliest offset, resume at the latest offset, or fail.',
    ],
    observations: [
      `${formatPartitions([first])} starts at offset ${first.start}, but its committed offset is ${first.committed}.`,
      ...(movedAt === undefined ? [] : [`That offset was committed at ${formatTime(movedAt, at)}.`]),
    ],
    remedies: [...(isRunning || group.isStreamProgram === true ? [] : [reset]), retentionRemedy(first.topic)],
    partitions: affected,
  }
}

function retentionRemedy(topic: string): Remedy {
  return { purpose: 'To keep records longer', command: `samsa config set topic ${topic} retention.ms=…` }
}

/**
 * Detects that records may have been deleted before they were read, although the group's offset is valid again. The
 * sign is a recent commit that jumped over deleted offsets, by about as many offsets as the partition retains.
 */
export const retentionTooShort: Rule = ({ name, at, open }) => {
  const jumpOf = ({ partition: { commits, start, end } }: Assigned) => {
    // Applications such as Kafka Streams delete records exactly up to an offset that they have committed.
    if (start === null || end === null || commits.some(({ offset }) => offset === start)) return undefined
    return stepsOf(commits).findLast(
      ({ from, to }) => to.at > at - recentMs && from.offset < start && to.offset - from.offset > 0.8 * (end - start),
    )
  }
  const affected = open.filter((entry) => jumpOf(entry) !== undefined)
  const [first] = affected
  const jump = first === undefined ? undefined : jumpOf(first)
  if (first === undefined || jump === undefined) return undefined
  const { topic, start, end } = first.partition
  return {
    cause: 'records removed',
    health: 'uncertain',
    sentences: [
      `${name} may be losing records in ${where(affected)}: records are deleted before the group reaches them, or shortly afterwards.`,
    ],
    observations: [
      `At ${formatTime(jump.to.at, at)}, the committed offset of ${where([first])} moved from ${jump.from.offset} to ${jump.to.offset} in one step.`,
      `The partition retains only the offsets from ${start} to ${end}.`,
    ],
    possibleCauses: [
      'The records were deleted first, and the consumer skipped ahead according to auto.offset.reset. In that case, its log reports an offset that is out of range.',
      'The group read the records just before they were deleted. In that case, any further delay would lose records.',
    ],
    remedies: [retentionRemedy(topic)],
    // If the group is losing records, the log start offset will soon overtake the committed offset again.
    isProvisional: true,
  }
}

/** Detects committed offsets that the partition has not reached. */
export const beyondEnd: Rule = ({ name, open }) => {
  const affected = partitionsOf(open).filter(
    ({ committed, end }) => committed !== null && end !== null && committed > end,
  )
  const [first] = affected
  if (first === undefined) return undefined
  return {
    cause: 'offset beyond the end',
    health: 'unhealthy',
    sentences: [
      `${name} has committed an offset beyond the end of ${formatPartitions(affected)}.`,
      'A consumer that resumes there fails or applies auto.offset.reset, and may skip records.',
    ],
    observations: [
      `${formatPartitions([first])} ends at offset ${first.end}, but its committed offset is ${first.committed}.`,
    ],
    possibleCauses: [
      'The application or a tool committed a wrong offset, for example one from another cluster or partition. Check where the offset came from.',
      'The partition lost records, because it was truncated or recreated. Check the history of the topic and its leaders.',
    ],
    partitions: affected,
  }
}

/** Detects a committed offset that keeps returning to earlier records. A single step back is an ordinary reset. */
export const movesBackward: Rule = ({ name, at, open }) => {
  const rewindsOf = ({ partition }: Assigned) =>
    stepsOf(partition.commits).filter(({ from, to }) => to.offset < from.offset && to.at > at - recentMs)
  const affected = open.filter((entry) => {
    const times = rewindsOf(entry).map(({ to }) => to.at)
    return times.length > 1 && at < expectedBy(times)
  })
  const last = affected[0] === undefined ? undefined : rewindsOf(affected[0]).at(-1)
  if (affected[0] === undefined || last === undefined) return undefined
  return {
    cause: 'offsets move backward',
    health: 'unhealthy',
    sentences: [
      `The committed offset of ${name} keeps moving backward in ${where(affected)}, so records may be processed more than once.`,
    ],
    observations: [
      `The committed offset of ${where(affected.slice(0, 1))} has moved backward ${formatTimes(rewindsOf(affected[0]).length)} in the last ${duration(recentMs)}.`,
      `At ${formatTime(last.to.at, at)}, it moved from ${last.from.offset} to ${last.to.offset}.`,
    ],
    possibleCauses: [
      'The application seeks back, for example after an error or whenever it is assigned a partition. Look for calls to seek().',
      'Several consumers or threads commit the same partition out of order. Look for consumers that use assign() with this group id, and for concurrent commits.',
    ],
    partitions: partitionsOf(affected),
  }
}

/** Returns the offset at which the owner started a partition without a committed offset, if a node has recorded it. */
function startOf(group: Case, entry: Assigned): number | undefined {
  const { commits, start } = entry.partition
  const [firstLife] = group.history?.lives ?? []
  const offset = entry.fetches?.position.offset
  const isFirstOwner =
    firstLife !== undefined && group.exits.length === 0 && (commits[0]?.at ?? Infinity) >= firstLife.from
  const isFirstFetch =
    offset !== undefined && offset <= (commits[0]?.offset ?? Infinity) && offset > (start ?? Infinity)
  // In a group with several members, the partition may have had another owner before.
  return isFirstOwner &&
    isFirstFetch &&
    (group.history?.lives.length === 1 || commits.every((commit) => commit.offset === offset))
    ? offset
    : undefined
}

/** Detects a new group that skipped the existing records, as `auto.offset.reset=latest` makes it do. */
export const beganAtEnd: Rule = (group) => {
  const { name } = group
  const affected = group.open.flatMap((entry) => {
    const offset = startOf(group, entry)
    return offset === undefined ? [] : [{ ...entry, offset }]
  })
  const [first] = affected
  if (first === undefined) return undefined
  const skipped = affected.reduce((sum, { offset, partition }) => sum + offset - (partition.start ?? 0), 0)
  const idle = affected.filter(({ offset, partition }) => offset === partition.end)
  return {
    cause: 'began at the end',
    health:
      idle.length === group.all.filter(({ partition }) => partition.start !== partition.end).length
        ? 'uncertain'
        : 'healthy',
    sentences: [
      `${name} did not start at the beginning of ${where(affected)}, so it skipped up to ${plural(skipped, 'earlier record')}.`,
      'A new group starts at the end unless auto.offset.reset is "earliest". This is a problem only if the application needs those records.',
    ],
    observations: [
      `The group had no offset for ${where([first])}, which starts at offset ${first.partition.start}, and its first fetch was from offset ${first.offset}.`,
      ...(idle.length === 0 ? [] : [`No record has arrived in ${where(idle)} since then.`]),
    ],
    remedies: [
      {
        purpose: 'To preview a reset to the earliest records',
        command: `samsa group reset ${shellWord(name)} --topic ${first.partition.topic} --to-earliest`,
      },
    ],
    partitions: partitionsOf(idle),
  }
}

/** Reports partitions whose records all predate the group, if no fetch shows whether the group has read them. */
export const noOffsetYet: Rule = (group) => {
  if (isEmpty(group) || group.exits.length > 1) return undefined
  const affected = group.stuck.filter((entry) => {
    const { committed, endAtFirstJoin, end } = entry.partition
    return committed === null && endAtFirstJoin === end && entry.owner !== undefined && entry.fetches === undefined
  })
  if (affected.length === 0) return undefined
  return {
    cause: 'undetermined',
    health: 'uncertain',
    sentences: [
      `${group.name} has no committed offset for ${where(affected)}, so it is not known whether the group has read the records there.`,
    ],
    observations: ['All records in these partitions are older than the first member of the group.'],
    possibleCauses: [
      'The group started at the end (auto.offset.reset=latest) and skipped these records. In that case, it will commit an offset when a new record arrives.',
      'The application reads without committing, or its handler is blocked. In that case, it will not commit the offsets of new records either.',
    ],
    partitions: partitionsOf(affected),
  }
}

/** Notes that a new group may have started at the end of the log, when its first commit is the only evidence. */
export const mayHaveBegunAtEnd: Rule = (group) => {
  const joinedAt = group.history?.lives[0]?.from ?? Infinity
  const affected = group.open.filter((entry) => {
    const { commits, committed, start, end } = entry.partition
    const hasNeverMoved = (commits[0]?.at ?? 0) >= joinedAt && commits.every(({ offset }) => offset === committed)
    return hasNeverMoved && committed === end && start !== end && entry.fetches === undefined
  })
  const hasOthers = group.all.some(
    (entry) => !affected.includes(entry) && entry.partition.start !== entry.partition.end,
  )
  if (affected.length === 0 || hasOthers || isEmpty(group)) return undefined
  return {
    cause: 'undetermined',
    health: 'healthy',
    sentences: [
      `${group.name} has only ever committed the end of ${where(affected)}. If the application did not receive the existing records, it started at the end, as a new group does unless auto.offset.reset is "earliest".`,
    ],
    observations: ['No record has arrived since the first commit of the group.'],
  }
}
