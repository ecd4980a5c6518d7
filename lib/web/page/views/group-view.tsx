/** The view of one consumer group: its lag in records and in time, and a form for resetting its offsets. */
import { clockTime } from '../../../common/quantities.ts'
import type { Finding } from '../../../client/explain/finding.ts'
import type { Rating } from '../../../client/explain/group-status.ts'
import { LagChart } from '../charts/charts.tsx'
import { useTraffic } from '../charts/use-traffic.ts'
import type { GroupView as Group } from '../live/picture.ts'
import { useData } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { DialogButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Stat, View } from '../parts/layout.tsx'
import { Menu } from '../parts/menu.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, duration, perSecond, plural } from '../parts/text.ts'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'
import { StatusBadge } from './group-status.tsx'
import { ResetOffsets } from './reset-offsets.tsx'
import { profileFlag } from '../console.ts'

/**
 * The refresh interval of the diagnosis. It is also refreshed when the number of members changes, and when the age of
 * the oldest unread record crosses `waitingMs`.
 */
const explainedAgainMs = 60_000
const waitingMs = 15_000
/** The diagnosis of a share group takes only one reading, so it can be repeated more often. */
const shareExplainedAgainMs = 5000

/** The live view of one group. */
export function GroupView({ name }: { readonly name: string }) {
  const { picture } = useStore()
  useWatch({ group: name })
  const group = picture.group?.group === name ? picture.group : undefined
  const failure = picture.failures['group']
  const traffic = useTraffic()
  const remove = {
    text: 'Delete group',
    question: `Delete ${name} and all its offsets?`,
    run: () =>
      store.connection
        ?.request('DELETE', `/api/groups/${encodeURIComponent(name)}`)
        .then(() => (location.hash = linkTo('groups'))),
  }
  const actions = (
    <>
      <DialogButton title="Reset offsets">
        <ResetOffsets group={name} topics={[...new Set(group?.partitions.map(({ topic }) => topic))]} />
      </DialogButton>
      <Menu label="Group actions" items={[remove]} />
    </>
  )
  const summary = group && (
    <>
      <Badge>{group.state}</Badge> <Badge>{group.type} group</Badge>
    </>
  )
  return (
    <View title={name} parent="groups" summary={summary} actions={actions}>
      {group === undefined && (failure === undefined ? <Waiting /> : <p class="problem">{failure.message}</p>)}
      {group !== undefined && (
        <>
          <Stats group={group} />
          <p class="quiet">{progress(group)}</p>
          <div class="halves">
            <Card title="Diagnosis">
              <div class="diagnosis">
                <Diagnosis group={group} at={picture.at} />
              </div>
            </Card>
            <LagChart traffic={traffic} scope={{ group: name }} />
          </div>
          <Card title="Partitions">
            <Table
              label="Partitions"
              rows={group.partitions}
              keyOf={({ topic, partition }) => `${topic}/${partition}`}
              columns={columnsOf(group)}
            />
          </Card>
          <Members group={group} />
        </>
      )}
    </View>
  )
}

function Stats({ group }: { readonly group: Group }) {
  const { lag, lagMs, members, consumedPerSecond, producedPerSecond, catchUpMs } = group
  const rates =
    producedPerSecond === null ? 'Measured over 30 s' : `${perSecond(producedPerSecond)} produced per second`
  return (
    <dl class="stats">
      <Stat label="Lag" note="Unread records">
        {count(lag)}
      </Stat>
      <Stat label="Oldest unread" note={catchUpMs !== null && catchUpMs > 0 && `Catches up in ${duration(catchUpMs)}`}>
        {lag === 0 ? '–' : duration(lagMs)}
      </Stat>
      <Stat label="Consumed per second" note={rates}>
        {perSecond(consumedPerSecond)}
      </Stat>
      <Stat label="Members" note={`Coordinated by node ${group.coordinator}`}>
        {count(members.length)}
      </Stat>
    </dl>
  )
}

function columnsOf(group: Group): readonly Column<Partition>[] {
  return [
    {
      title: 'Partition',
      cell: ({ topic, partition }) => <a href={linkTo('live', topic)}>{`${topic}/${partition}`}</a>,
    },
    {
      title: group.type === 'share' ? 'Start' : 'Committed',
      isNumber: true,
      cell: ({ topic, partition, committed, lag }) =>
        committed === null || lag === 0 ? (
          count(committed)
        ) : (
          <a
            href={`${linkTo('topics', topic)}?partition=${partition}&from=${committed}`}
            title="Show the unread records"
          >
            {count(committed)}
          </a>
        ),
    },
    { title: 'End', isNumber: true, isMinor: true, cell: ({ end }) => count(end) },
    {
      title: 'Lag',
      isNumber: true,
      sortBy: ({ lag }) => lag,
      cell: ({ lag, reason }) => <span title={reason ?? undefined}>{count(lag)}</span>,
    },
    {
      title: 'Oldest unread',
      cell: ({ lag, lagMs }) => (lag === 0 ? '' : lagMs === null ? '–' : `${duration(lagMs)} old`),
    },
    ...(group.type === 'share' ? shareColumns : [consumerColumn(group)]),
  ]
}

type Partition = Group['partitions'][number]

/**
 * The partitions of a share group have no single consumer. These columns count its records by their state.
 */
const shareColumns = [
  { title: 'In progress', isNumber: true, cell: ({ inProgress }: Partition) => count(inProgress ?? null) },
  { title: 'Dead letters', isNumber: true, cell: ({ deadLettered }: Partition) => count(deadLettered ?? null) },
  { title: 'Discarded', isNumber: true, cell: ({ discarded }: Partition) => count(discarded ?? null) },
  { title: 'Expired', isNumber: true, cell: ({ expired }: Partition) => count(expired ?? null) },
] as const

function consumerColumn({ members }: Group) {
  const cell = ({ memberId }: Partition) => members.find((member) => member.memberId === memberId)?.clientId ?? 'none'
  return { title: 'Consumer', cell }
}

/** States the group's lag. Only the diagnosis interprets it, so that the web UI agrees with `samsa explain group`. */
function progress({ lag, lagMs, partitions }: Group): string {
  const reason = partitions.find((partition) => partition.reason !== null)?.reason ?? null
  if (lag === null)
    return reason === null ? 'The group has not committed any offsets yet.' : `The lag is unknown: ${reason}.`
  if (lag === 0) return 'The group has consumed all available records.'
  return `The group is up to ${plural(lag, 'record')} behind${lagMs === null ? '' : `, and the oldest unread record is ${duration(lagMs)} old`}.`
}

const tones = { unhealthy: 'bad', uncertain: 'warn', healthy: 'good' } as const

/** Shows the findings of `samsa explain group`. */
function Diagnosis({ group: { group, type, members, lagMs }, at }: { readonly group: Group; readonly at: number }) {
  const path = `/api/groups/${encodeURIComponent(group)}/explanation`
  const version = `${Math.floor(at / (type === 'share' ? shareExplainedAgainMs : explainedAgainMs))} ${members.length} ${(lagMs ?? 0) > waitingMs}`
  const { data, problem } = useData<Rating & { readonly at?: number; readonly findings: readonly Finding[] }>(
    path,
    version,
  )
  if (problem !== undefined) return <p class="problem">{problem}</p>
  if (data === undefined) return <p class="quiet">Watching the group to diagnose it, which can take up to a minute …</p>
  return (
    <>
      <p>
        Status{data.at !== undefined && ` at ${clockTime(data.at).slice(0, 8)}`}: <StatusBadge group={data} />
      </p>
      {data.findings.map(({ health, sentences: [first, ...others], observations, possibleCauses, remedies }) => (
        <div class="finding" data-tone={tones[health]} key={first}>
          <Icon name={tones[health]} />
          <p>
            <b>{first}</b> {others.join(' ')}
          </p>
          {health !== 'healthy' && <List title="Observed" items={observations} />}
          <List title="Possible causes" items={possibleCauses} />
          {remedies.map(({ purpose, command }) => (
            <p key={command}>
              {purpose}: <code>{command + profileFlag}</code>
            </p>
          ))}
        </div>
      ))}
    </>
  )
}

function List({ title, items = [] }: { readonly title: string; readonly items: readonly string[] | undefined }) {
  if (items.length === 0) return null
  return (
    <>
      <h3>{title}</h3>
      <ul aria-label={title}>
        {items.map((item) => (
          <li key={item}>{item}</li>
        ))}
      </ul>
    </>
  )
}

function Members({ group: { members } }: { readonly group: Group }) {
  if (members.length === 0) return null
  return (
    <Card title="Members">
      <Table
        label="Members"
        rows={members}
        keyOf={({ memberId }) => memberId}
        columns={[
          { title: 'Client', cell: ({ clientId }) => <b class="line">{clientId}</b> },
          { title: 'Host', cell: ({ clientHost }) => clientHost.replace('/', '') },
          { title: 'Member id', isWide: true, isMinor: true, cell: ({ memberId }) => <code>{memberId}</code> },
          { title: 'Partitions', isNumber: true, cell: ({ partitions }) => count(partitions) },
          { title: 'Lag', isNumber: true, cell: ({ lag }) => count(lag) },
        ]}
      />
    </Card>
  )
}
