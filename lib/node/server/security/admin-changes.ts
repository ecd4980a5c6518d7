/**
 * Describes the changes made by administrative requests, for the audit log. Only the fields listed here are logged,
 * because config values and passwords may be secret.
 */
import {
  nameOfCode,
  operationCodes,
  permissionCodes,
  resourceTypeCodes,
  anyName,
  patternTypeCodes,
} from '../../../common/acls.ts'
import type { ApiSchema, RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { createTopics } from '../../../protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../../protocol/schemas/20-delete-topics.ts'
import { deleteRecords } from '../../../protocol/schemas/21-delete-records.ts'
import { writeTxnMarkers } from '../../../protocol/schemas/27-write-txn-markers.ts'
import { createAcls } from '../../../protocol/schemas/30-create-acls.ts'
import { deleteAcls } from '../../../protocol/schemas/31-delete-acls.ts'
import { alterConfigs } from '../../../protocol/schemas/33-alter-configs.ts'
import { createPartitions } from '../../../protocol/schemas/37-create-partitions.ts'
import { deleteGroups } from '../../../protocol/schemas/42-delete-groups.ts'
import { electLeaders } from '../../../protocol/schemas/43-elect-leaders.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import { alterPartitionReassignments } from '../../../protocol/schemas/45-alter-partition-reassignments.ts'
import { offsetDelete } from '../../../protocol/schemas/47-offset-delete.ts'
import { alterClientQuotas } from '../../../protocol/schemas/49-alter-client-quotas.ts'
import { alterUserScramCredentials } from '../../../protocol/schemas/51-alter-user-scram-credentials.ts'
import { updateFeatures } from '../../../protocol/schemas/57-update-features.ts'
import { unregisterBroker } from '../../../protocol/schemas/64-unregister-broker.ts'
import { addRaftVoter } from '../../../protocol/schemas/80-add-raft-voter.ts'
import { removeRaftVoter } from '../../../protocol/schemas/81-remove-raft-voter.ts'
import { initializeShareGroupState } from '../../../protocol/schemas/83-initialize-share-group-state.ts'
import { writeShareGroupState } from '../../../protocol/schemas/85-write-share-group-state.ts'
import { deleteShareGroupState } from '../../../protocol/schemas/86-delete-share-group-state.ts'
import { alterShareGroupOffsets } from '../../../protocol/schemas/91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsets } from '../../../protocol/schemas/92-delete-share-group-offsets.ts'
import { transferLeadership } from '../../../protocol/schemas/10000-transfer-leadership.ts'
import { injectFaults } from '../../../protocol/schemas/10001-inject-faults.ts'
import { removeQuarantine } from '../../../protocol/schemas/10018-remove-quarantine.ts'
import { schemaRegistry } from '../../../protocol/schemas/10020-schema-registry.ts'
import { backupMetadata } from '../../../protocol/schemas/10042-backup-metadata.ts'
import { restoreCredential } from '../../../protocol/schemas/10044-restore-credential.ts'
import { describeNode } from '../../../protocol/schemas/10050-describe-node.ts'
import { electionTypes } from '../apis/43-elect-leaders.ts'
import { resourceTypeCode } from '../apis/shared/config-resources.ts'

/** The change of one resource, with its part of the response. A plain string has the outcome of the whole request. */
export type Change = string | { readonly what: string; readonly result: unknown }

/** Describes the changes that a request made, if any. `response` is undefined if the whole request failed. */
type Describe = (request: unknown, response: unknown) => readonly Change[]

/** The describe function of each audited API, keyed by API key. */
export const adminChanges: ReadonlyMap<number, Describe> = new Map([
  auditEntry(createTopics, ({ topics, validateOnly }, response) =>
    validateOnly ? [] : byName(topics, response?.topics),
  ),
  // The response contains the names of topics that were deleted by id.
  auditEntry(deleteTopics, ({ topicNames, topics }, response) =>
    response === undefined
      ? [...topicNames, ...topics.map(({ name, topicId }) => name ?? topicId)]
      : response.responses.map((result) => ({ what: result.name ?? result.topicId ?? '', result })),
  ),
  auditEntry(createPartitions, ({ topics, validateOnly }, response) =>
    validateOnly ? [] : byName(topics, response?.results, ({ name, count }) => `${name} to ${count}`),
  ),
  auditEntry(deleteRecords, ({ topics }, response) => byName(topics, response?.topics)),
  auditEntry(alterPartitionReassignments, ({ topics }, response) => byName(topics, response?.responses)),
  auditEntry(electLeaders, ({ electionType, topicPartitions }, response) => {
    const type = electionTypes[electionType] ?? electionType
    if (topicPartitions === null) return [`${type} all partitions`]
    return paired(
      topicPartitions,
      response?.replicaElectionResults,
      ({ topic }: { readonly topic: string }) => topic,
      ({ topic, partitions }) => `${type} ${topic}/${partitions.join(',')}`,
    )
  }),
  auditEntry(writeTxnMarkers, ({ markers }) =>
    markers.map(
      ({ transactionResult, producerId }) => `${transactionResult ? 'commit' : 'abort'} producer ${producerId}`,
    ),
  ),
  auditEntry(alterConfigs, configNames),
  auditEntry(incrementalAlterConfigs, configNames),
  auditEntry(createAcls, ({ creations }, response) =>
    creations.map((acl, index) => ({
      what: aclText({ ...acl, patternType: acl.resourcePatternType }),
      result: response?.results[index],
    })),
  ),
  // The response has the removed ACLs. A filter is logged only if it has failed, because its effect may be unknown.
  auditEntry(deleteAcls, ({ filters }, response) =>
    filters.flatMap((filter, index): readonly Change[] => {
      const result = response?.filterResults[index]
      if (result?.errorCode === 0) return result.matchingAcls.map((acl) => ({ what: aclText(acl), result: acl }))
      const what = aclText({
        ...filter,
        resourceType: filter.resourceTypeFilter,
        resourceName: filter.resourceNameFilter ?? 'any',
        patternType: filter.patternTypeFilter,
        principal: filter.principalFilter ?? 'anyone',
        host: filter.hostFilter ?? anyName,
      })
      return [{ what, result }]
    }),
  ),
  auditEntry(alterUserScramCredentials, ({ deletions, upsertions }, response) => {
    const results = response?.results.map((result) => ({ ...result, name: result.user }))
    return [
      ...byName(deletions, results, ({ name }) => `delete ${name}`),
      ...byName(upsertions, results, ({ name }) => `set ${name}`),
    ]
  }),
  auditEntry(alterClientQuotas, ({ entries, validateOnly }, response) =>
    validateOnly
      ? []
      : paired(entries, response?.entries, entityKey, ({ entity, ops }) =>
          [
            ...entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`),
            ...ops.map(({ key, value, remove }) => `${key}=${remove ? '' : value}`),
          ].join(' '),
        ),
  ),
  auditEntry(
    deleteGroups,
    ({ groupsNames }, response) => response?.results.map((result) => ({ what: result.groupId, result })) ?? groupsNames,
  ),
  auditEntry(offsetDelete, ({ groupId }) => [groupId]),
  auditEntry(alterShareGroupOffsets, ({ groupId }) => [groupId]),
  auditEntry(deleteShareGroupOffsets, ({ groupId }) => [groupId]),
  auditEntry(initializeShareGroupState, ({ groupId }) => [groupId]),
  auditEntry(writeShareGroupState, ({ groupId }) => [groupId]),
  auditEntry(deleteShareGroupState, ({ groupId }) => [groupId]),
  // Only commits without a member id are audited. These come from admin tools and from manually assigned consumers.
  auditEntry(offsetCommit, ({ groupId, memberId, generationIdOrMemberEpoch }) =>
    memberId === '' && generationIdOrMemberEpoch < 0 ? [groupId] : [],
  ),
  auditEntry(updateFeatures, ({ featureUpdates, validateOnly }) =>
    validateOnly ? [] : featureUpdates.map(({ feature, maxVersionLevel }) => `${feature} to ${maxVersionLevel}`),
  ),
  auditEntry(unregisterBroker, ({ brokerId }) => [`broker ${brokerId}`]),
  auditEntry(removeQuarantine, ({ ids }) => ids),
  auditEntry(addRaftVoter, ({ voterId }) => [`voter ${voterId}`]),
  auditEntry(removeRaftVoter, ({ voterId }) => [`voter ${voterId}`]),
  auditEntry(transferLeadership, ({ voterId }) => [`voter ${voterId}`]),
  auditEntry(injectFaults, ({ heal, healPeers, faults, clientFaults }) => [
    ...(heal ? ['heal all'] : (healPeers ?? []).map((id) => `heal link to node ${id}`)),
    ...faults.map(({ kind }) => kind),
    ...clientFaults.map(({ effect }) => `client ${effect}`),
  ]),
  // POST requests are not audited, because serializers send them routinely to look up and register schemas.
  auditEntry(schemaRegistry, ({ method, path }, response) => {
    const isRejected = (response?.status ?? 0) >= 400
    return (method === 'PUT' || method === 'DELETE') && !isRejected ? [`${method} ${path}`] : []
  }),
  // This request changes nothing, but it exports the credentials.
  auditEntry(backupMetadata, () => ['export']),
  auditEntry(restoreCredential, ({ user }) => [`set ${user}`]),
  // This request changes nothing, but it exports the log.
  auditEntry(describeNode, ({ nodeId }) => [`node ${nodeId}`]),
])

function auditEntry<A extends ApiSchema>(
  schema: A,
  describe: (request: RequestOf<A>, response: ResponseInput<A> | undefined) => readonly Change[],
): [number, Describe] {
  return [
    schema.key,
    (request, response) => describe(request as RequestOf<A>, response as ResponseInput<A> | undefined),
  ]
}

/** Pairs each distinct item of a request with the result that has the same key. */
function paired<Keyed, Item extends Keyed>(
  items: readonly Item[],
  results: readonly NoInfer<Keyed>[] | undefined,
  keyOf: (item: Keyed) => string,
  describe: (item: Item) => string,
): readonly Change[] {
  const byKey = new Map(results?.map((result) => [keyOf(result), result]))
  const changes = new Map(items.map((item) => [describe(item), byKey.get(keyOf(item))]))
  return Array.from(changes, ([what, result]) => ({ what, result }))
}

interface Named {
  readonly name: string
}

function byName<Item extends Named>(
  items: readonly Item[],
  results: readonly Named[] | undefined,
  describe = ({ name }: Item): string => name,
): readonly Change[] {
  return paired(items, results, ({ name }: Named) => name, describe)
}

function entityKey({
  entity,
}: {
  readonly entity: readonly { readonly entityType: string; readonly entityName?: string | null }[]
}): string {
  return entity
    .map(({ entityType, entityName }) => JSON.stringify([entityType, entityName]))
    .sort()
    .join()
}

function configNames(
  { resources, validateOnly }: RequestOf<typeof alterConfigs>,
  response: ResponseInput<typeof alterConfigs> | undefined,
): readonly Change[] {
  if (validateOnly) return []
  return paired(
    resources,
    response?.responses,
    (resource: { readonly resourceType: number; readonly resourceName: string }) =>
      `${resource.resourceType} ${resource.resourceName}`,
    ({ resourceType, resourceName, configs }) =>
      `${nameOfCode(resourceTypeCode, resourceType) ?? resourceType} ${resourceName}: ${configs.map(({ name }) => name).join(' ')}`,
  )
}

function aclText(acl: {
  readonly permissionType: number
  readonly principal: string
  readonly operation: number
  readonly resourceType: number
  readonly resourceName: string
  readonly patternType?: number | undefined
  readonly host: string
}): string {
  const permission = nameOfCode(permissionCodes, acl.permissionType) ?? 'any'
  const operation = nameOfCode(operationCodes, acl.operation) ?? 'any'
  const type = nameOfCode(resourceTypeCodes, acl.resourceType) ?? 'any'
  const scope = `${acl.patternType === patternTypeCodes.prefixed ? '*' : ''}${acl.host === anyName ? '' : ` from ${acl.host}`}`
  return `${permission} ${acl.principal} ${operation} ${type} ${acl.resourceName}${scope}`
}
