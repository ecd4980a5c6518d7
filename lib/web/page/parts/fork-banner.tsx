/** A warning about forked nodes, which do not join the cluster because their metadata log contradicts the cluster's. */
import type { ForkEntry } from '../../../client/admin/forks.ts'
import { usePolled } from './action.tsx'
import { Icon } from './icon.tsx'

const refreshMs = 15_000

/** A banner that lists the forked nodes. It renders nothing if there are none. */
export function ForkBanner() {
  const { data } = usePolled<{ readonly forks: readonly ForkEntry[] }>('/api/forks', refreshMs)
  if (data === undefined || data.forks.length === 0) return null
  return (
    <section class="banner" data-tone="bad" aria-label="Forked nodes">
      <Icon name="warn" />
      <div>
        <h2>The nodes have different histories</h2>
        {data.forks.map(({ nodeId, message }) => (
          <p key={nodeId}>{message}</p>
        ))}
      </div>
    </section>
  )
}
