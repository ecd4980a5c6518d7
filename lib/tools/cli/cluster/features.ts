/** `samsa cluster enable-share-groups` and `samsa cluster finalize-upgrade`, each of which raises a feature level. */
import { describeFeatures, updateFeatures } from '../../../client/admin/brokers.ts'
import { throwError } from '../../../client/admin/changes.ts'
import { shareFeature } from '../../../common/share-groups.ts'
import { storeFeature } from '../../../common/store-feature.ts'
import { type DryRunFlags, showPreview } from '../shared/dry-run.ts'
import { print, printJson } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'

/** A feature level, and the messages about raising it. */
interface Feature {
  readonly name: string
  readonly level: number
  readonly would: string
  readonly done: string
  readonly unchanged: string
}

export function enableShareGroups(flags: DryRunFlags): Promise<void> {
  return enable(flags, {
    ...shareFeature,
    would: 'enable share groups.',
    done: 'Enabled share groups.',
    unchanged: 'Share groups are already enabled.',
  })
}

export function finalizeUpgrade(flags: DryRunFlags): Promise<void> {
  return enable(flags, {
    ...storeFeature,
    would: 'switch all nodes to store format 4, which earlier releases cannot open.',
    done: 'Finalized the upgrade. The nodes are moving their records to segment files; "samsa status" shows the progress.',
    unchanged: 'The upgrade is already finalized.',
  })
}

/** Raises a feature level. The controller rejects this while a node runs an earlier release. */
function enable(flags: DryRunFlags, { name, level, would, done, unchanged }: Feature): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const features = await describeFeatures(cluster, timeoutMs)
    const changed = !features.some((feature) => feature.name === name && feature.level > 0)
    if (changed)
      throwError(
        await updateFeatures(cluster, [{ name, level, upgradeType: 'upgrade' }], timeoutMs, flags.dryRun === true),
      )
    const json = { feature: name, changed }
    if (flags.dryRun === true)
      return showPreview({ json, would: changed ? [would] : [], notChecked: ['whether all nodes are upgraded'] }, flags)
    if (flags.json === true) printJson(json)
    else print(changed ? done : unchanged)
  })
}
