/** `samsa topic export` */
import type { ClientFlags } from '../shared/base-command.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { printJson } from '../shared/output.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import { topicsFile, topicsYaml } from '../../topics-file/write.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'

/** Prints all non-internal topics as a topics file. */
export async function topicExport(flags: ClientFlags & { readonly access?: true }): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const states = await readTopicStates(cluster, null, timeoutMs)
    const file = {
      ...topicsFile([...states.values()].filter(({ name }) => name !== schemasTopic)),
      ...(flags.access === true && (await (await import('./access.ts')).exportAccess(cluster, timeoutMs))),
    }
    if (flags.json === true) printJson(file)
    else process.stdout.write(topicsYaml(file))
    noteGap(await topicsGap(cluster, 'userTopics', timeoutMs))
  })
}
