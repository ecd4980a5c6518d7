/** The nodes view: node states, the controller quorum, and broker configs. */
import { Configs } from '../parts/configs.tsx'
import { NodeCard } from '../parts/node-card.tsx'
import { Table } from '../parts/table.tsx'
import { count } from '../parts/text.ts'
import { Title } from '../parts/title.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { useStore, useWatch } from '../store.ts'

/** The nodes view. `broker` selects whose configs are shown; "default" selects the cluster-wide defaults. */
export function NodesView({ broker }: { readonly broker: string }) {
  const { picture } = useStore()
  useWatch({})
  const { nodes = [], quorum } = picture.cluster ?? {}
  const replicas = [...(quorum?.voters ?? []), ...(quorum?.observers ?? [])]
  return (
    <main>
      <Title isHidden>Nodes</Title>
      {picture.cluster === undefined && <Waiting />}
      <div class="nodes">
        {nodes.map((node) => (
          <NodeCard node={node} picture={picture} key={node.id} />
        ))}
      </div>
      {quorum !== undefined && quorum !== null && (
        <>
          <h2>Controllers</h2>
          <p class="quiet">
            Node {quorum.leaderId} is the active controller in epoch {quorum.leaderEpoch}. The other nodes replicate its
            log.
          </p>
          <Table
            label="Controllers"
            rows={replicas}
            keyOf={({ id }) => String(id)}
            columns={[
              { title: 'Node', isNumber: true, cell: ({ id }) => id },
              {
                title: 'Role',
                cell: (replica) =>
                  replica.id === quorum.leaderId ? 'leader' : quorum.voters.includes(replica) ? 'follower' : 'observer',
              },
              { title: 'Log end offset', isNumber: true, cell: ({ logEndOffset }) => count(logEndOffset) },
            ]}
          />
        </>
      )}
      <h2>Configs</h2>
      <nav class="tabs" aria-label="Brokers">
        {['default', ...nodes.map(({ id }) => String(id))].map((tab) => (
          <a href={linkTo('nodes', tab)} key={tab} aria-current={tab === broker ? 'page' : undefined}>
            {tab === 'default' ? 'All brokers' : `Node ${tab}`}
          </a>
        ))}
      </nav>
      <Configs type="broker" name={broker} />
    </main>
  )
}
