/** The name and the access mode of the cluster, and the switch among the clusters of `samsa http`. */
import { consoleSettings, rootPath } from '../console.ts'
import { linkTo } from '../route.ts'
import { Badge } from './badge.tsx'

/** Switching reloads the web UI at `view`, so that no data or open form of one cluster appears in another. */
export function ClusterChoice({ view }: { readonly view: string }) {
  if (consoleSettings === undefined) return null
  const { current, clusters } = consoleSettings
  const open = (select: HTMLSelectElement): void => {
    const path = select.value
    // The browser restores this page on back navigation, and it must then show its own cluster.
    select.value = current.path
    location.assign(`${rootPath}${path}/${linkTo(view)}`)
  }
  return (
    <div class="cluster-choice">
      {clusters.length === 1 ? (
        <b>{current.name}</b>
      ) : (
        <select aria-label="Cluster" value={current.path} onChange={({ currentTarget }) => open(currentTarget)}>
          {clusters.map(({ name, path }) => (
            <option value={path} key={path}>
              {name}
            </option>
          ))}
        </select>
      )}
      {current.readOnly && <Badge tone="accent">read-only</Badge>}
    </div>
  )
}
