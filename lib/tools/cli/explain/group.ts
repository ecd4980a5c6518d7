/** `samsa explain group`: prints why a consumer group is stuck, and the commands that can fix it. */
import { explainGroup, watchMs } from '../../../client/explain/explain-group.ts'
import type { Finding } from '../../../client/explain/finding.ts'
import { duration } from '../../../common/quantities.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { print, printJson, say, styled } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'

/** Prints the findings, most important first. The exit code is 0 regardless of the findings. */
export async function explainGroupCommand(groupId: string, flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const onWatch = (): void => say(`Watching ${groupId} for ${duration(watchMs)} …`)
    const findings = await explainGroup(cluster, groupId, timeoutMs, onWatch).catch((error: unknown) => {
      throw groupFailure(error, groupId)
    })
    if (flags.json === true) return printJson({ group: groupId, findings: findings.map(findingJson) })
    print(findings.map(findingText).join('\n\n'))
  })
}

function findingJson({ partitions, ...finding }: Finding) {
  return { ...finding, partitions: partitions.map(({ topic, partition }) => ({ topic, partition })) }
}

function findingText({ cause, sentences: [first = '', ...others], remedies }: Finding): string {
  const width = Math.max(...remedies.map(({ purpose }) => purpose.length)) + 3
  return [
    styled(first, cause === 'none' ? 'green' : 'yellow'),
    ...others,
    ...remedies.map(({ purpose, command }) => `${`${purpose}:`.padEnd(width)}${command}`),
  ].join('\n')
}
