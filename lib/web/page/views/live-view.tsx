/** The live view: the nodes, the Raft quorum, the partitions of one topic as they are written, and the timeline. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { TopicSummary } from '../../http/api/topics.ts'
import type { TopicStats } from '../../http/live/topic-usage.ts'
import { Empty, View } from '../parts/layout.tsx'
import { NodeCard } from '../parts/node-card.tsx'
import { QuorumStrip } from '../parts/quorum-strip.tsx'
import { Slowness } from '../parts/slowness.tsx'
import { Strip } from '../parts/strip.tsx'
import { byName, plural } from '../parts/text.ts'
import { Timeline } from '../parts/timeline.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'
import { profileFlag } from '../console.ts'

const partitionsPerPage = 12
/** With more topics than this, finding the busiest one takes too long, so the view starts with the first one. */
const maxRanked = 1000

/**
 * The live view. `chosen` is the topic to show; the default is the busiest topic, or the topic of a saved recording.
 */
export function LiveView({ chosen }: { readonly chosen: string | undefined }) {
  const { picture, connection } = useStore()
  const [page, setPage] = useState(0)
  const topics = useMemo(() => byName(picture.topics), [picture.topics])
  const shown = [...picture.partitions.values()]
  const busiest = useBusiest(topics, chosen === undefined)
  const name = chosen ?? (connection === undefined ? shown[0]?.topic : busiest)
  const topic = topics.find((candidate) => candidate.name === name)
  const first = page * partitionsPerPage
  useWatch({
    topics: true,
    ...(topic === undefined ? {} : { partitions: `${name}:${first}-${first + partitionsPerPage - 1}` }),
  })
  const partitions = shown
    .filter((entry) => entry.topic === name && entry.partition >= first && entry.partition < first + partitionsPerPage)
    .toSorted((a, b) => a.partition - b.partition)
  return (
    <View
      title="Live"
      summary={
        picture.assessment?.isCurrent === false
          ? 'Leaders and replicas in their last known state'
          : 'Replication as it happens'
      }
    >
      {picture.cluster === undefined && connection !== undefined && <Waiting />}
      <div class="nodes">
        {picture.cluster?.nodes.map((node) => (
          <NodeCard node={node} picture={picture} key={node.id} />
        ))}
      </div>
      <Slowness picture={picture} />
      {picture.cluster?.chaosRun && (
        <p class="banner" data-tone={picture.cluster.chaosRun.tone} role="status">
          {picture.cluster.chaosRun.text}
        </p>
      )}
      <div class="stage">
        <section>
          <QuorumStrip picture={picture} />
          <header class="toolbar">
            <h2>Partitions</h2>
            {topics.length > 1 && <TopicChoice topics={topics} name={name} choose={() => setPage(0)} />}
            <Pages first={first} total={topic?.partitions ?? 0} go={(step) => setPage(page + step)} />
            {partitions.length > 0 && <Legend />}
          </header>
          {picture.topics !== undefined && chosen !== undefined && topic === undefined && connection !== undefined && (
            <p class="problem">Topic {chosen} does not exist.</p>
          )}
          <div class="strips">
            {partitions.map((metrics) => (
              <Strip metrics={metrics} picture={picture} key={`${metrics.topic}/${metrics.partition}`} />
            ))}
          </div>
          {picture.topics !== undefined && topics.length === 0 && connection !== undefined && (
            <Empty icon="topics" title="No topics yet">
              <a href={linkTo('topics')}>Create one</a>, or run{' '}
              <code>echo hello | samsa produce orders{profileFlag}</code>.
            </Empty>
          )}
        </section>
        <Timeline />
      </div>
    </View>
  )
}

/** Returns the busiest topic. It is determined only once, so that the view does not switch topics on its own. */
function useBusiest(topics: readonly TopicSummary[], isEnabled: boolean): string | undefined {
  const [busiestName, setBusiestName] = useState<string>()
  const isKnown = topics.some(({ internal }) => !internal)
  useEffect(() => {
    if (!isEnabled || !isKnown || busiestName !== undefined) return
    const names = new Set(topics.flatMap(({ name, internal }) => (internal ? [] : [name])))
    const [first] = names
    if (names.size > maxRanked) return setBusiestName(first)
    store.connection?.request<{ readonly topics: readonly TopicStats[] }>('GET', '/api/usage').then(
      ({ topics: all }) => {
        const [busiest] = all
          .filter(({ name }) => names.has(name))
          .sort((a, b) => (b.perSecond ?? 0) - (a.perSecond ?? 0) || (b.records ?? 0) - (a.records ?? 0))
        setBusiestName(busiest?.name ?? first)
      },
      () => setBusiestName(first),
    )
  }, [isEnabled, isKnown, busiestName])
  return busiestName
}

/** Explains the symbols in the partition strips. */
function Legend() {
  return (
    <ul class="legend">
      <li data-is="leader" title="The leader receives all writes">
        leader
      </li>
      <li data-is="follower" title="Followers copy the leader's log, and one takes over if the leader fails">
        follower
      </li>
      <li data-is="late" title="A replica that is not in sync must catch up before it can lead">
        catching up
      </li>
      <li data-is="watermark" title="Earlier records are on all in-sync replicas, and can be read">
        high watermark
      </li>
      <li data-is="reader" title="The committed offset of a consumer group">
        consumer group
      </li>
    </ul>
  )
}

/** The topic selector. It is memoized, because there may be thousands of topics. */
function TopicChoice({
  topics,
  name,
  choose,
}: {
  readonly topics: readonly TopicSummary[]
  readonly name: string | undefined
  readonly choose: () => void
}) {
  return useMemo(
    () => (
      <>
        <input
          list="topics"
          aria-label="Topic"
          title="Type part of a topic name"
          key={name}
          defaultValue={name}
          onFocus={({ currentTarget }) => currentTarget.select()}
          onChange={({ currentTarget: { value } }) => {
            if (!topics.some((candidate) => candidate.name === value)) return
            choose()
            location.hash = linkTo('live', value)
          }}
        />
        <datalist id="topics">
          {topics.map((candidate) => (
            <option key={candidate.name} value={candidate.name} />
          ))}
        </datalist>
      </>
    ),
    [topics, name],
  )
}

/** Pagination controls for topics with too many partitions to show at once. */
function Pages({
  first,
  total,
  go,
}: {
  readonly first: number
  readonly total: number
  readonly go: (step: 1 | -1) => void
}) {
  if (total <= partitionsPerPage) return null
  const end = Math.min(total, first + partitionsPerPage)
  return (
    <span>
      <button type="button" disabled={first === 0} onClick={() => go(-1)}>
        Previous
      </button>{' '}
      {first}–{end - 1} of {plural(total, 'partition')}{' '}
      <button type="button" disabled={end >= total} onClick={() => go(1)}>
        Next
      </button>
    </span>
  )
}
