/** The nodes view: node states, the controller quorum, and broker configs. */
import { Configs } from '../parts/configs.tsx'
import { Tabs, View } from '../parts/layout.tsx'
import { NodeCard } from '../parts/node-card.tsx'
import { QuorumStrip } from '../parts/quorum-strip.tsx'
import { plural } from '../parts/text.ts'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { useStore, useWatch } from '../store.ts'
import { Findings } from '../parts/findings.tsx'

/** The nodes view. `broker` selects whose configs are shown; "default" selects the cluster-wide defaults. */
export function NodesView({ broker }: { readonly broker: string }) {
  const { picture } = useStore()
  useWatch({})
  const { nodes = [] } = picture.cluster ?? {}
  const tabs = ['default', ...nodes.map(({ id }) => String(id))].map((id) => ({
    id,
    text: id === 'default' ? 'All brokers' : `Node ${id}`,
    href: linkTo('nodes', id),
  }))
  return (
    <View title="Nodes" summary={picture.cluster && plural(nodes.length, 'broker')}>
      {picture.cluster === undefined && <Waiting />}
      <div class="nodes">
        {nodes.map((node) => (
          <NodeCard confirmsFaults node={node} picture={picture} key={node.id} />
        ))}
      </div>
      <Findings picture={picture} />
      <QuorumStrip picture={picture} />
      <h2>Configs</h2>
      <Tabs label="Brokers" current={broker} tabs={tabs} />
      <Configs type="broker" name={broker} />
    </View>
  )
}
