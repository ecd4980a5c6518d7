/** The entry point of the web UI: the sidebar, and the view that the URL selects. */
import { render } from 'preact'
import { useEffect } from 'preact/hooks'
import { handleNavigationKey } from './keys.ts'
import { Sidebar } from './parts/sidebar.tsx'
import { capitalized } from './parts/text.ts'
import { useRoute } from './route.ts'
import { useStore } from './store.ts'
import { ClientsView } from './views/clients-view.tsx'
import { ConnectorsView } from './views/connectors-view.tsx'
import { GroupView } from './views/group-view.tsx'
import { GroupsView } from './views/groups-view.tsx'
import { LiveView } from './views/live-view.tsx'
import { LoginView } from './views/login-view.tsx'
import { NodesView } from './views/nodes-view.tsx'
import { OverviewView } from './views/overview-view.tsx'
import { QuotasView } from './views/quotas-view.tsx'
import { ReassignmentsView } from './views/reassignments-view.tsx'
import { SchemaView } from './views/schema-view.tsx'
import { SchemasView } from './views/schemas-view.tsx'
import { SecurityView } from './views/security-view.tsx'
import { TopicView } from './views/topic-view.tsx'
import { TopicsView } from './views/topics-view.tsx'
import { TransactionsView } from './views/transactions-view.tsx'
import { consoleSettings } from './console.ts'

function Page() {
  const { connection } = useStore()
  const { parts } = useRoute()
  // A saved recording has only the live view.
  const [section, name, tab] = connection === undefined && parts[0] !== 'live' ? ['live'] : parts
  const view = section || 'overview'
  useEffect(() => {
    // Put the view's name first, because browsers truncate long titles.
    document.title = `${name ?? capitalized(view)} – ${consoleSettings?.current.name ?? 'Samsa'}`
    scrollTo(0, 0)
  }, [view, name])
  if (connection !== undefined && connection.login !== 'accepted')
    return <LoginView connection={connection} isWrong={connection.login === 'wrong'} />
  return (
    <div class="app">
      <Sidebar current={view} />
      {viewOf(view, name, tab)}
    </div>
  )
}

function viewOf(view: string, name: string | undefined, tab: string | undefined) {
  switch (view) {
    case 'live':
      return <LiveView chosen={name} />
    case 'topics':
      return name === undefined ? <TopicsView /> : <TopicView name={name} tab={tab ?? 'records'} key={name} />
    case 'groups':
      return name === undefined ? <GroupsView /> : <GroupView name={name} key={name} />
    case 'clients':
      return <ClientsView />
    case 'schemas':
      return name === undefined ? <SchemasView /> : <SchemaView subject={name} key={name} />
    case 'connectors':
      return <ConnectorsView />
    case 'transactions':
      return <TransactionsView />
    case 'nodes':
      return <NodesView broker={name ?? 'default'} />
    case 'reassignments':
      return <ReassignmentsView />
    case 'security':
      return <SecurityView />
    case 'quotas':
      return <QuotasView />
    default:
      return <OverviewView />
  }
}

addEventListener('keydown', handleNavigationKey)
render(<Page />, document.body)
