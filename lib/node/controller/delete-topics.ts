/** DeleteTopics, by topic id. */
import { deletionProtectionConfig, deletionProtectionMessage, isProtectedBy } from '../../common/deletion-protection.ts'
import type { TopicId } from '../../common/ids.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { type Decision, failure } from './decision.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'deleteTopics' }>

/** Whether a topic and its records are protected from deletion. */
export function isDeletionProtected({ configs }: MetadataImage, topic: string): boolean {
  return isProtectedBy(configs.get(configKey('topic', topic))?.get(deletionProtectionConfig))
}

/** Deletes topics, except for the protected ones. */
export function deleteTopics(
  image: MetadataImage,
  { topicIds }: Request,
): Decision<ControllerResponses['deleteTopics']> {
  const records: MetadataRecord[] = []
  const seen = new Set<TopicId>()
  const topics = topicIds.map((topicId) => {
    const name = image.topicsById.get(topicId)?.name
    if (name === undefined)
      return { topicId, ...failure('UNKNOWN_TOPIC_ID', 'This server does not host this topic ID.') }
    if (seen.has(topicId)) return { topicId, ...failure('INVALID_REQUEST', 'Duplicate topic id.') }
    seen.add(topicId)
    if (isDeletionProtected(image, name))
      return { topicId, ...failure('POLICY_VIOLATION', deletionProtectionMessage(name)) }
    records.push({ type: 'removeTopic', topicId })
    return { topicId, failed: undefined }
  })
  return { records, atomic: true, response: { topics } }
}
