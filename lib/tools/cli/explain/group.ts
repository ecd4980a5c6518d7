/** `samsa explain group`: prints why a consumer group is stuck, and the commands that can fix it. */
import { assessGroup, maxWatchMs } from '../../../client/explain/explain-group.ts'
import type { Finding } from '../../../client/explain/finding.ts'
import { statusLabels } from '../../../client/explain/status-names.ts'
import { duration } from '../../../common/quantities.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { printAdvice, printJson, say, styled } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import { findMixedBootstrap } from '../status/mixed-bootstrap.ts'

/** Prints the findings, most important first. The exit code is 0 regardless of the findings. */
export async function explainGroupCommand(groupId: string, flags: ClientFlags): Promise<void> {
  return withDiagnosedCluster(flags, async (cluster, timeoutMs) => {
    // Each of the clusters may have a group of this name, and the diagnosis covers an arbitrary one.
    const mixed = findMixedBootstrap(cluster).then((problem) => problem && say(`samsa: warning: ${problem.message}`))
    const onWatch = (): void => say(`Watching ${groupId} for up to ${duration(maxWatchMs)} …`)
    const assessment = await assessGroup(cluster, groupId, timeoutMs, onWatch)
      .catch((error: unknown) => {
        throw groupFailure(error, groupId)
      })
      .finally(() => mixed)
    const { status, findings } = assessment
    if (flags.json === true) return printJson({ group: groupId, status, health: findings[0]?.health, findings })
    printAdvice(assessmentText(assessment))
  })
}

/** Formats the findings and the status of a group. */
export function assessmentText({ status, cause, findings }: Awaited<ReturnType<typeof assessGroup>>): string {
  const isRepeated = cause === '' || findings.some(({ sentences }) => sentences[0] === cause)
  return [...findings.map(findingText), `Status: ${statusLabels[status]}.${isRepeated ? '' : ` ${cause}`}`].join('\n\n')
}

const colors = { unhealthy: 'red', uncertain: 'yellow', healthy: 'green' } as const

function findingText({
  health,
  sentences: [first = '', ...others],
  observations,
  possibleCauses,
  remedies,
}: Finding): string {
  const list = (title: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : [title, ...items.map((item) => `  - ${item}`)]
  return [
    styled(first, colors[health]),
    ...others,
    ...list('Observed:', observations),
    ...list('Possible causes:', possibleCauses),
    ...remedies.map(({ purpose, command }) => `${purpose}:\n  ${command}`),
  ].join('\n')
}
