/** The entry point of the web UI: the navigation bar, and the view that the URL selects. */
import { render } from 'preact'
import { useEffect } from 'preact/hooks'
import { handleNavigationKey } from './keys.ts'
import { duration } from './parts/text.ts'
import { linkTo, useRoute } from './route.ts'
import { useStore } from './store.ts'
import { GroupView } from './views/group-view.tsx'
import { GroupsView } from './views/groups-view.tsx'
import { LiveView } from './views/live-view.tsx'
import { LoginView } from './views/login-view.tsx'
import { NodesView } from './views/nodes-view.tsx'
import { TopicView } from './views/topic-view.tsx'
import { TopicsView } from './views/topics-view.tsx'

const staleMs = 2500

function Page() {
  const {
    parts: [view = 'live', name, tab],
  } = useRoute()
  const { connection } = useStore()
  useEffect(() => {
    // Put the view's name first, because browsers truncate long titles.
    document.title = `${name ?? view[0]?.toUpperCase() + view.slice(1)} – Samsa`
  }, [view, name])
  if (connection !== undefined && connection.login !== 'accepted')
    return <LoginView connection={connection} isWrong={connection.login === 'wrong'} />
  return (
    <>
      <header class="top">
        <a class="name" href={linkTo('live')}>
          Samsa
        </a>
        {connection !== undefined && (
          <nav aria-label="Samsa">
            {['live', 'topics', 'groups', 'nodes'].map((section) => (
              <a href={linkTo(section)} key={section} aria-current={section === view ? 'page' : undefined}>
                {section[0]?.toUpperCase() + section.slice(1)}
              </a>
            ))}
          </nav>
        )}
        <State />
      </header>
      {view === 'topics' && name !== undefined ? (
        <TopicView name={name} tab={tab ?? 'records'} key={name} />
      ) : view === 'topics' ? (
        <TopicsView />
      ) : view === 'groups' && name !== undefined ? (
        <GroupView name={name} key={name} />
      ) : view === 'groups' ? (
        <GroupsView />
      ) : view === 'nodes' ? (
        <NodesView broker={name ?? 'default'} />
      ) : (
        <LiveView chosen={name} />
      )}
    </>
  )
}

/** Shows which node the data comes from, and how old it is. */
function State() {
  const { connection, recording, shownAt } = useStore()
  if (connection === undefined) return <span class="state">Recording</span>
  if (shownAt !== undefined) return <span class="state warn">Replay</span>
  const { nodeId } = connection
  const age = Date.now() - recording.range.to
  if (nodeId === undefined)
    return (
      <span class={`state ${connection.isLost ? 'bad' : ''}`} role="status">
        {connection.isLost ? 'No node is responding; trying the next one' : 'Connecting …'}
      </span>
    )
  return (
    <span class={`state ${age > staleMs ? 'warn' : ''}`}>
      <span role="status">{nodeId === null ? 'Live' : `Live from node ${nodeId}`}</span>
      {age > staleMs && recording.range.to > 0 && `, ${duration(age)} old`}
    </span>
  )
}

addEventListener('keydown', handleNavigationKey)
render(<Page />, document.body)
