/** The navigation, with the health of the cluster and the state of the connection. */
import { healthOf } from '../live/health.ts'
import { linkTo } from '../route.ts'
import { useStore } from '../store.ts'
import { Icon, type IconName } from './icon.tsx'
import { capitalized, duration, plural } from './text.ts'
import { ClusterChoice } from './cluster-choice.tsx'

const staleMs = 2500

const sections: readonly (readonly [heading: string, views: readonly IconName[]])[] = [
  ['', ['overview', 'live']],
  ['Data', ['topics', 'groups', 'clients', 'schemas', 'connectors', 'transactions']],
  ['Cluster', ['nodes', 'reassignments', 'security', 'quotas']],
]

/** The product's logo and name. */
export function Brand() {
  return (
    <span class="brand">
      <Icon name="logo" /> Samsa
    </span>
  )
}

/** The sidebar, which becomes a bar at the top on narrow screens. `current` is the view that is shown. */
export function Sidebar({ current }: { readonly current: string }) {
  const { connection, picture } = useStore()
  const { tone, label, problems } = healthOf(picture)
  const nodes = picture.assessment?.nodes.length ?? 0
  return (
    <header class="sidebar">
      <Brand />
      <ClusterChoice view={current} />
      <div class="health" data-tone={tone} role="status" aria-label="Cluster health">
        <b>{label}</b>
        <span>{problems[0] ?? (tone === 'good' ? `${plural(nodes, 'node')} up` : 'Waiting for a node')}</span>
      </div>
      {connection !== undefined && (
        <nav aria-label="Samsa">
          {sections.map(([heading, views]) => [
            heading !== '' && <span key={heading}>{heading}</span>,
            views.map((view) => (
              <a
                href={linkTo(view)}
                key={view}
                aria-current={view === current ? 'page' : undefined}
                ref={view === current ? reveal : null}
              >
                <Icon name={view} /> {capitalized(view)}
              </a>
            )),
          ])}
        </nav>
      )}
      <Source />
    </header>
  )
}

/** Scrolls the navigation bar of a narrow screen to a link. */
function reveal(link: HTMLElement | null): void {
  requestAnimationFrame(() => link?.parentElement?.scrollTo({ left: link.offsetLeft - innerWidth / 3 }))
}

/** Shows which node the data comes from, and how old it is. */
function Source() {
  const { connection, recording, shownAt } = useStore()
  if (connection === undefined) return <span class="source">Recording</span>
  if (shownAt !== undefined) return <span class="source warn">Replay</span>
  const { nodeId } = connection
  const age = Date.now() - recording.range.to
  if (nodeId === undefined)
    return (
      <span class={`source ${connection.isLost ? 'bad' : ''}`} role="status">
        {connection.isLost ? 'No node is responding; trying the next one' : 'Connecting …'}
      </span>
    )
  return (
    <span class={`source ${age > staleMs ? 'warn' : ''}`}>
      <span role="status">{nodeId === null ? 'Live' : `Live from node ${nodeId}`}</span>
      {age > staleMs && recording.range.to > 0 && `, ${duration(age)} old`}
    </span>
  )
}
