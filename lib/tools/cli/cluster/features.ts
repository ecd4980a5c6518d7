/** `samsa cluster enable-share-groups` and `samsa cluster finalize-upgrade`, which raise feature levels. */
import { describeFeatures, updateFeatures } from '../../../client/admin/brokers.ts'
import { throwError } from '../../../client/admin/changes.ts'
import { shareFeature } from '../../../common/share-groups.ts'
import { storeFeature } from '../../../common/store-feature.ts'
import { streamsFeature } from '../../../common/streams-groups.ts'
import { type DryRunFlags, showPreview } from '../shared/dry-run.ts'
import { print, printJson } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'

/** A feature level, and the messages about raising it. */
interface Feature {
  readonly name: string
  readonly level: number
  readonly would: string
  readonly done: string
}

export function enableShareGroups(flags: DryRunFlags): Promise<void> {
  const share = { ...shareFeature, would: 'enable share groups.', done: 'Enabled share groups.' }
  return enable(flags, [share], 'Share groups are already enabled.')
}

export function finalizeUpgrade(flags: DryRunFlags): Promise<void> {
  const store = {
    ...storeFeature,
    would: 'switch all nodes to store format 4, which earlier releases cannot open.',
    done: 'Finalized the upgrade. The nodes are moving their records to segment files; "samsa status" shows the progress.',
  }
  const streams = { ...streamsFeature, would: 'enable streams groups.', done: 'Enabled streams groups.' }
  return enable(flags, [store, streams], 'The upgrade is already finalized.')
}

/**
 * Increases the level of the first feature, and the other levels if the cluster's release has them. The controller
 * rejects this while a node runs an earlier release.
 */
function enable(
  flags: DryRunFlags,
  [first, ...others]: readonly [Feature, ...Feature[]],
  unchanged: string,
): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const levels = new Map((await describeFeatures(cluster, timeoutMs)).map(({ name, level }) => [name, level]))
    const raised = [first, ...others.filter(({ name }) => levels.has(name))].filter(({ name }) => !levels.get(name))
    const updates = raised.map(({ name, level }) => ({ name, level, upgradeType: 'upgrade' as const }))
    if (updates.length > 0) throwError(await updateFeatures(cluster, updates, timeoutMs, flags.dryRun === true))
    const alsoEnabled = raised.filter((feature) => feature !== first).map(({ name }) => name)
    const json = {
      feature: first.name,
      changed: raised.includes(first),
      ...(alsoEnabled.length > 0 && { alsoEnabled }),
    }
    if (flags.dryRun === true)
      return showPreview(
        { json, would: raised.map(({ would }) => would), notChecked: ['whether all nodes are upgraded'] },
        flags,
      )
    if (flags.json === true) printJson(json)
    else print(raised.map(({ done }) => done).join('\n') || unchanged)
  })
}
