/** The overview, which shows whether anything is wrong: nodes, partitions, groups, traffic and recent events. */
import { needsAttention } from '../../../client/explain/status-names.ts'
import { Charts } from '../charts/charts.tsx'
import { type Traffic, useTraffic } from '../charts/use-traffic.ts'
import type { Picture } from '../live/picture.ts'
import { Badge } from '../parts/badge.tsx'
import { Events } from '../parts/events.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Empty, Loading, Stat, View } from '../parts/layout.tsx'
import { bytes, count, plural } from '../parts/text.ts'
import { TopicState } from '../parts/topic-state.tsx'
import { ForkBanner } from '../parts/fork-banner.tsx'
import { QuarantineBanner } from '../parts/quarantine-banner.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { useStore, useWatch } from '../store.ts'
import { type RatedGroup, StatusBadge, useRatedGroups } from './group-status.tsx'
import { healthOf, nodeHealthOf } from '../live/health.ts'
import { Findings } from '../parts/findings.tsx'

const maxListed = 4
const maxEvents = 20

/** The overview. */
export function OverviewView() {
  const { picture, moments } = useStore()
  useWatch({})
  const traffic = useTraffic()
  const groups = useRatedGroups()
  return (
    <View title="Overview" summary={picture.cluster?.clusterId && `Cluster ${picture.cluster.clusterId}`}>
      {picture.cluster === undefined ? <Waiting /> : <Verdict groups={groups.data} />}
      <Findings picture={picture} />
      <ForkBanner />
      <QuarantineBanner />
      <Stats picture={picture} traffic={traffic} groups={groups.data} />
      <Charts traffic={traffic} />
      <div class="panels">
        <Card title="Partitions in trouble" aside={<a href={`${linkTo('topics')}?sort=State`}>All topics</a>}>
          <Partitions picture={picture} />
        </Card>
        <Card title="Groups that need attention" aside={<a href={linkTo('groups')}>All groups</a>}>
          <Groups state={groups} />
        </Card>
        <Card title="Recent events" aside={<a href={linkTo('live')}>Watch live</a>}>
          {moments.length > 0 ? (
            <Events moments={moments.slice(-maxEvents)} />
          ) : (
            <Empty icon="live" title={picture.failures['events']?.message ?? 'No events were observed'} />
          )}
        </Card>
      </div>
    </View>
  )
}

const headlines = {
  good: 'The cluster is healthy',
  warn: 'The cluster is degraded',
  bad: 'The cluster has an outage',
  plain: 'The state of the cluster is unknown',
} as const

function Verdict({ groups = [] }: { readonly groups: readonly RatedGroup[] | undefined }) {
  const { picture } = useStore()
  const { tone, problems } = healthOf(picture)
  const troubled = groups.filter(needsAttention).length
  const inactive = groups.filter(({ status }) => status === 'inactive').length
  const sentences = [
    ...(tone === 'good' ? ['All nodes are up, and no partition is under-replicated'] : problems),
    ...(tone === 'warn' ? ['Every partition has a leader'] : []),
    ...(troubled > 0 ? [`${plural(troubled, 'group')} ${troubled === 1 ? 'needs' : 'need'} attention`] : []),
    ...(inactive > 0
      ? [
          `${plural(inactive, troubled > 0 ? 'other group' : 'group')} ${inactive === 1 ? 'has' : 'have'} unread records but no members`,
        ]
      : []),
  ]
  const shown = tone === 'good' && troubled > 0 ? 'warn' : tone
  return (
    <section class="banner" data-tone={shown} aria-label="Verdict">
      <Icon name={shown} />
      <div>
        <h2>
          {headlines[tone]}
          {shown !== tone && ', but not all consumers are'}
        </h2>
        <p>{sentences.map((sentence) => `${sentence}.`).join(' ')}</p>
        {picture.assessment?.incomplete !== undefined && <p>{picture.assessment.incomplete}</p>}
      </div>
      <div class="node-badges">
        {(picture.assessment ?? picture.cluster)?.nodes.map(({ id }) => {
          const node = nodeHealthOf(picture, id)
          return (
            <Badge key={id} tone={node.tone}>
              Node {id}
              {node.state !== 'running' && ` ${node.label}`}
            </Badge>
          )
        })}
      </div>
    </section>
  )
}

function Stats({
  picture,
  traffic,
  groups,
}: {
  readonly picture: Picture
  readonly traffic: Traffic
  readonly groups: readonly RatedGroup[] | undefined
}) {
  const { cluster, health, assessment, quorumLostAt } = picture
  const quorum = cluster?.quorum
  const nodes = assessment?.nodes.map(({ id }) => nodeHealthOf(picture, id)) ?? []
  const down = nodes.filter(({ tone }) => tone === 'bad').length
  const unknown = nodes.filter(({ state }) => state === 'unknown').length
  const up = nodes.length - down - unknown
  const { counts, seconds = 1 } = traffic.points?.at(-1) ?? {}
  const rate = (total: number | undefined): string => (total === undefined ? '–' : `${bytes(total / seconds)}/s`)
  const { underReplicated = 0, offline = 0 } = assessment?.partitions ?? {}
  return (
    <dl class="stats">
      <Stat
        label="Nodes up"
        tone={up < nodes.length ? 'warn' : 'plain'}
        note={assessment && `${count(down)} down${unknown > 0 ? `, ${count(unknown)} unknown` : ''}`}
      >
        {assessment === undefined ? '–' : `${up} of ${nodes.length}`}
      </Stat>
      <Stat
        label="Controller"
        tone={quorumLostAt === undefined ? 'plain' : 'bad'}
        note={quorum && `Epoch ${quorum.leaderEpoch}, ${plural(quorum.voters.length, 'voter')}`}
      >
        {quorum ? `Node ${quorum.leaderId}` : quorumLostAt === undefined ? '–' : 'None'}
      </Stat>
      <Stat label="Topics" note="Without internal topics">
        {count(health?.topics)}
      </Stat>
      <Stat
        label="Under-replicated"
        tone={offline > 0 ? 'bad' : underReplicated > 0 ? 'warn' : 'plain'}
        note={
          assessment?.isCurrent === false
            ? 'Last known state'
            : health && `Of ${plural(assessment?.partitions?.partitions ?? health.partitions, 'partition')}`
        }
      >
        {count(assessment?.partitions?.underReplicated)}
      </Stat>
      <Stat label="Groups" note={groups && `${count(groups.filter(({ members }) => members > 0).length)} with members`}>
        {count(groups?.length)}
      </Stat>
      <Stat label="Produced" note={`${rate(counts?.bytesOut)} consumed`}>
        {rate(counts?.bytesIn)}
      </Stat>
    </dl>
  )
}

function Partitions({ picture: { health, assessment } }: { readonly picture: Picture }) {
  if (health === undefined) return <Waiting />
  if (health.affectedTopics === 0) {
    // The list comes from the metadata of the connected node, which may be out of date.
    const isConfirmed = assessment?.isCurrent === true && assessment.partitions?.underReplicated === 0
    return isConfirmed ? (
      <Empty icon="good" title="All partitions are in sync" />
    ) : (
      <Empty
        icon="plain"
        title={assessment?.isCurrent === true ? 'None among the visible topics' : 'None in the last known state'}
      />
    )
  }
  return (
    <ul class="rows">
      {health.worst.map((topic) => (
        <li key={topic.name}>
          <a href={linkTo('live', topic.name)}>{topic.name}</a>
          <TopicState topic={topic} />
        </li>
      ))}
      <More total={health.affectedTopics} listed={health.worst.length} noun="topic" />
    </ul>
  )
}

function Groups({ state }: { readonly state: ReturnType<typeof useRatedGroups> }) {
  if (state.data === undefined) return <Loading state={state} />
  const groups = state.data.filter((group) => needsAttention(group) || group.status === 'inactive')
  if (groups.length === 0 && state.incomplete !== undefined) return <Empty icon="plain" title={state.incomplete} />
  if (groups.length === 0) return <Empty icon="good" title="No group needs attention" />
  return (
    <ul class="rows">
      {groups.slice(0, maxListed).map((group) => (
        <li key={group.group}>
          <a href={linkTo('groups', group.group)}>{group.group}</a>
          <StatusBadge group={group} />
          <small>{group.cause}</small>
        </li>
      ))}
      <More total={groups.length} listed={maxListed} noun="group" />
    </ul>
  )
}

function More({ total, listed, noun }: { readonly total: number; readonly listed: number; readonly noun: string }) {
  return total > listed ? <li class="quiet">and {plural(total - listed, `more ${noun}`)}</li> : null
}
