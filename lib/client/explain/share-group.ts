/** Reports the state of a share group. The rules for consumer groups do not apply, because it commits no offsets. */
import type { Millis } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { describeConfigs } from '../admin/configs.ts'
import type { GroupDescription } from '../admin/groups.ts'
import { totalLag } from '../admin/lag.ts'
import { describeShareOffsets, totalUnaccepted } from '../admin/share-groups.ts'
import type { Cluster } from '../cluster.ts'
import type { Finding } from './finding.ts'

const deadLetterConfig = 'errors.deadletterqueue.topic.name'

/** Returns one finding for the lag, and another for the records that the group finished without accepting them. */
export async function explainShareGroup(
  cluster: Cluster,
  { groupId, members }: GroupDescription,
  timeoutMs: Millis,
): Promise<readonly Finding[]> {
  const offsets = await describeShareOffsets(cluster, groupId, timeoutMs)
  const lag = totalLag(offsets)
  const observations = [`${groupId} is a share group with ${plural(members.length, 'member')}.`]
  const base = { observations, possibleCauses: [], remedies: [], partitions: [] }
  const waiting = `${plural(lag ?? 0, 'record')} that ${lag === 1 ? 'is' : 'are'} not finished`
  const findings: Finding[] = []
  if (lag === null)
    findings.push({
      ...base,
      cause: 'undetermined',
      health: 'uncertain',
      sentences: [`The lag of ${groupId} is unknown.`],
    })
  else if (lag === 0)
    findings.push({ ...base, cause: 'none', health: 'healthy', sentences: [`${groupId} has finished all records.`] })
  else if (members.length === 0)
    findings.push({
      ...base,
      cause: 'no members',
      health: 'unhealthy',
      sentences: [`${groupId} has no members, and ${waiting}.`],
    })
  else
    findings.push({
      ...base,
      cause: 'undetermined',
      health: 'uncertain',
      sentences: [`${groupId} has ${waiting}.`, 'This command does not diagnose the progress of share groups.'],
      remedies: [{ purpose: 'To see whether it is catching up', command: `samsa group lag ${groupId} --watch` }],
    })
  const { deadLettered = 0, discarded = 0, expired = 0 } = totalUnaccepted(offsets) ?? {}
  if (deadLettered + discarded + expired === 0) return findings
  const configs = await describeConfigs(cluster, { type: 'group', name: groupId }, timeoutMs).catch(() => [])
  const topic = configs.find(({ name }) => name === deadLetterConfig)?.value
  const remedy = topic
    ? { purpose: 'To inspect the dead letters', command: `samsa redrive ${topic}` }
    : {
        purpose: 'To keep such records',
        command: `samsa config set group ${groupId} ${deadLetterConfig}=dlq.${groupId}`,
      }
  const sentences = [
    `${groupId} has moved past ${plural(deadLettered + discarded + expired, 'record')} without accepting them.`,
    `It has dead-lettered ${deadLettered}, discarded ${discarded} without a dead letter, and lost ${expired} to retention or DeleteRecords.`,
  ]
  return [...findings, { ...base, cause: 'records not accepted', health: 'uncertain', sentences, remedies: [remedy] }]
}
