/** The list of topics with their size, rate and retention, and a form for creating a topic. */
import { useMemo } from 'preact/hooks'
import type { TopicSummary } from '../../http/api/topics.ts'
import type { TopicStats } from '../../http/live/topic-usage.ts'
import { useData } from '../parts/action.tsx'
import { Empty, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { byName, bytes, count, duration, isCompacted, perSecond, plural } from '../parts/text.ts'
import { TopicState } from '../parts/topic-state.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo, useQueryParam, useRoute } from '../route.ts'
import { useStore, useWatch } from '../store.ts'
import { Badge } from '../parts/badge.tsx'
import { useRatedGroups } from './group-status.tsx'
import { NewTopic } from './new-topic.tsx'
import { profileFlag } from '../console.ts'

const usageMs = 5000

// The tooltip for record counts, which are only upper bounds: brokers report offsets, and do not know whether a topic
// has ever had transactions or been compacted.
const upperBound =
  'The number of offsets. Transaction markers, aborted records and compacted records also have offsets.'

const oneCopy = 'The size of one copy of the topic, on the leaders of its partitions.'

/** The topic list. */
export function TopicsView() {
  const { picture } = useStore()
  const like = useRoute().query.get('like')
  const [internal, setInternal] = useQueryParam('internal')
  const showsInternal = internal !== ''
  useWatch({ topics: true })
  const { data } = useData<{ readonly topics: readonly TopicStats[]; readonly incomplete?: string }>(
    '/api/usage',
    Math.floor(picture.at / usageMs),
  )
  const usage = useMemo(() => new Map(data?.topics.map((topic) => [topic.name, topic])), [data])
  const all = useMemo(() => byName(picture.topics).toSorted((a, b) => urgencyOf(a) - urgencyOf(b)), [picture.topics])
  const programs = useRatedGroups().data?.flatMap(({ group, isProgram }) => (isProgram === true ? group : [])) ?? []
  const open = all.filter((topic) => showsInternal || !topic.internal)
  const { field, matchesSearch } = useSearch('topics', (name) =>
    picture.topics?.has(name) === true ? linkTo('topics', name) : undefined,
  )
  const topics = open.filter(({ name }) => matchesSearch(name))
  return (
    <View
      title="Topics"
      summary={picture.topics && plural(topics.length, 'topic')}
      actions={<NewTopic like={picture.topics?.get(like ?? '')} />}
    >
      <div class="toolbar">
        {field}
        <label>
          <input type="checkbox" checked={showsInternal} onChange={() => setInternal(showsInternal ? '' : 'yes')} />{' '}
          Show internal topics
        </label>
      </div>
      {data?.incomplete !== undefined && (
        <p class="caution" role="status">
          {data.incomplete}
        </p>
      )}
      {picture.topics === undefined ? (
        <Waiting />
      ) : topics.length === 0 ? (
        <Empty
          icon="topics"
          title={
            open.length > 0
              ? 'No topic matches'
              : data?.incomplete === undefined
                ? 'No topics yet'
                : 'No visible topics'
          }
        >
          Create one with "New topic", or run <code>echo hello | samsa produce orders{profileFlag}</code>.
        </Empty>
      ) : (
        <>
          <Table label="Topics" rows={topics} keyOf={({ name }) => name} columns={columnsOf(usage, programs)} />
          <p class="footnote">
            Records: {upperBound} Size: {oneCopy}
          </p>
        </>
      )}
    </View>
  )
}

/** Returns a lower number for a topic with a worse problem. */
function urgencyOf({ offline, underReplicated }: TopicSummary): number {
  return -offline * 1e6 - underReplicated
}

/** Labels the internal topics of stream programs and SQL statements, which are named after their group. */
function ProgramLabel({ name, programs }: { readonly name: string; readonly programs: readonly string[] }) {
  const kind = /-(changelog|repartition)$/.exec(name)?.[1]
  const [program] = programs.filter((group) => name.startsWith(`${group}-`)).sort((a, b) => b.length - a.length)
  return kind === undefined || program === undefined ? null : <Badge>{`${kind} of ${program}`}</Badge>
}

function columnsOf(
  usage: ReadonlyMap<string, TopicStats>,
  programs: readonly string[],
): readonly Column<TopicSummary>[] {
  const usageOf = ({ name }: TopicSummary): TopicStats | undefined => usage.get(name)
  const number = (
    title: string,
    value: (topic: TopicSummary) => number | null | undefined,
    text: (value: number | null | undefined) => string = count,
  ): Column<TopicSummary> => ({
    title,
    isNumber: true,
    isMinor: true,
    sortBy: value,
    cell: (topic) => text(value(topic)),
  })
  return [
    {
      title: 'Topic',
      isWide: true,
      sortBy: ({ name }) => name,
      cell: ({ name }) => (
        <>
          <a href={linkTo('topics', name)} title={name}>
            {name}
          </a>{' '}
          <ProgramLabel name={name} programs={programs} />
        </>
      ),
    },
    {
      title: 'Records',
      hint: upperBound,
      isMinor: true,
      isNumber: true,
      sortBy: (topic) => usageOf(topic)?.records,
      cell: (topic) => {
        const records = usageOf(topic)?.records ?? null
        return records === null || records === 0 ? count(records) : <span title={upperBound}>≤ {count(records)}</span>
      },
    },
    { ...number('Size', (topic) => usageOf(topic)?.bytes, bytes), hint: oneCopy, isMinor: false },
    number('Per second', (topic) => usageOf(topic)?.perSecond, perSecond),
    {
      title: 'Retention',
      isMinor: true,
      sortBy: (topic) => keptMs(usageOf(topic)),
      cell: (topic) => retentionText(usageOf(topic)),
    },
    number('Partitions', ({ partitions }) => partitions),
    number('Replicas', ({ replicas }) => replicas),
    {
      title: 'State',
      sortBy: urgencyOf,
      cell: (topic) => <TopicState topic={topic} />,
    },
  ]
}

function keptMs(metrics: TopicStats | undefined): number | null {
  const { retentionMs = null, cleanup = null } = metrics ?? {}
  return retentionMs === -1 || cleanup === 'compact' ? Infinity : retentionMs
}

/** Formats the retention as in "7 days", and notes compaction. */
function retentionText(metrics: TopicStats | undefined): string {
  const { retentionMs = null, cleanup = null } = metrics ?? {}
  if (cleanup === 'compact') return 'compacted'
  const time = retentionMs === -1 ? 'forever' : duration(retentionMs)
  return isCompacted(cleanup) ? `compacted, ${time}` : time
}
