/** `samsa cluster enable-share-groups` */
import { describeFeatures, updateFeatures } from '../../../client/admin/brokers.ts'
import { throwError } from '../../../client/admin/changes.ts'
import { shareFeature } from '../../../common/share-groups.ts'
import { type DryRunFlags, showPreview } from '../shared/dry-run.ts'
import { print, printJson } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'

/** Raises the feature level of share groups. The controller refuses this while a node runs an earlier release. */
export async function enableShareGroups(flags: DryRunFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { name, level } = shareFeature
    const features = await describeFeatures(cluster, timeoutMs)
    const changed = !features.some((feature) => feature.name === name && feature.level > 0)
    if (changed)
      throwError(
        await updateFeatures(cluster, [{ name, level, upgradeType: 'upgrade' }], timeoutMs, flags.dryRun === true),
      )
    const json = { feature: name, changed }
    if (flags.dryRun === true)
      return showPreview(
        { json, would: changed ? ['enable share groups.'] : [], notChecked: ['whether all nodes are upgraded'] },
        flags,
      )
    if (flags.json === true) printJson(json)
    else print(changed ? 'Enabled share groups.' : 'Share groups are already enabled.')
  })
}
