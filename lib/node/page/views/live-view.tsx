/** The live view: the cluster's nodes, the partitions of one topic as they are written, and the timeline. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { TopicSummary } from '../../http/api/topics.ts'
import type { TopicStats } from '../../http/live/topic-usage.ts'
import { NodeCard } from '../parts/node-card.tsx'
import { Strip } from '../parts/strip.tsx'
import { byName, plural } from '../parts/text.ts'
import { Timeline } from '../parts/timeline.tsx'
import { Title } from '../parts/title.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'

const partitionsPerPage = 12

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
    <main>
      <Title isHidden>Live</Title>
      {picture.cluster === undefined && connection !== undefined && <Waiting />}
      <div class="nodes">
        {picture.cluster?.nodes.map((node) => (
          <NodeCard node={node} picture={picture} shown={partitions} key={node.id} />
        ))}
      </div>
      {picture.cluster?.chaosRun && (
        <p class={picture.cluster.chaosRun.tone} role="status">
          {picture.cluster.chaosRun.text}
        </p>
      )}
      <div class="stage">
        <section>
          <header class="bar">
            {topics.length <= 1 && <h2>{name ?? 'Partitions'}</h2>}
            {topics.length > 1 && <TopicChoice topics={topics} name={name} choose={() => setPage(0)} />}
            <Pages first={first} total={topic?.partitions ?? 0} go={(step) => setPage(page + step)} />
          </header>
          {picture.topics !== undefined && chosen !== undefined && topic === undefined && connection !== undefined && (
            <p class="problem">Topic {chosen} does not exist.</p>
          )}
          {partitions.length > 0 && <Legend />}
          {partitions.map((metrics) => (
            <Strip metrics={metrics} picture={picture} key={`${metrics.topic}/${metrics.partition}`} />
          ))}
          {picture.topics !== undefined && topics.length === 0 && connection !== undefined && (
            <p class="quiet">
              There are no topics yet. <a href={linkTo('topics')}>Create one</a>, or run{' '}
              <code>echo hello | samsa produce orders</code>.
            </p>
          )}
        </section>
        <Timeline />
      </div>
    </main>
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
      <li data-is="leader">the leader receives all writes</li>
      <li data-is="follower">followers replicate them, and one takes over if the leader fails</li>
      <li data-is="watermark">high watermark: earlier records are committed and can be read</li>
      <li data-is="reader">committed offset of a consumer group</li>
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
