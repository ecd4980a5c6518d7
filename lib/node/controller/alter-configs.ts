/**
 * AlterConfigs and IncrementalAlterConfigs (KIP-339): changes topic, broker and group configs. Each resource is handled
 * independently.
 */
import { unreachable } from '../../common/assert.ts'
import { deletionProtectionConfig, isProtectedBy } from '../../common/deletion-protection.ts'
import { brokerConfigProblem, definitionOf, readOnlyBrokerConfigs, topicConfigProblem } from '../../config/changes.ts'
import { newDeadLetterTopicProblem } from '../../config/dead-letter-topics.ts'
import { splitList } from '../../config/define.ts'
import {
  brokerLayers,
  type ConfigTexts,
  effectiveBrokerConfig,
  effectiveBrokerConfigs,
  effectiveTopicConfigs,
} from '../../config/effective.ts'
import { groupConfigProblem } from '../../config/group-overrides.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { ConfigRecord } from '../metadata/records.ts'
import { partitionChangesForConfigs } from './config-effects.ts'
import { type Decision, type DecisionInputs, failure, itemError, type ItemResult } from './decision.ts'
import { minInSyncConfig, isElrEnabled } from './features.ts'
import type { ItemError } from './item-error.ts'
import type { ConfigChange, DecidedRequest, ControllerResponses, ResourceChanges } from './requests.ts'
import { mapSteps, type Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'alterConfigs' }>

/** Changes configs, and writes the resulting leader and ELR changes. */
export function* alterConfigs(
  image: MetadataImage,
  { resources, replace, validateOnly }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['alterConfigs']>> {
  const records: ConfigRecord[] = []
  const results = yield* mapSteps(resources, (resource) => {
    const { resourceType, resourceName } = resource
    const before: ConfigTexts = image.configs.get(configKey(resourceType, resourceName)) ?? new Map<string, string>()
    const after = validateResource(image, resource) ?? applyChanges(image, resource, before, replace, inputs)
    if (after.failed !== undefined) return { resourceType, resourceName, failed: after.failed }
    records.push(...diffRecords(resource, before, after.value))
    return { resourceType, resourceName, failed: undefined }
  })
  const { before, after } = validateOnly
    ? { before: [], after: [] }
    : yield* partitionChangesForConfigs(image, records, inputs)
  return {
    records: validateOnly ? [] : [...before, ...records, ...after],
    atomic: false,
    response: { resources: results },
  }
}

function validateResource(
  image: MetadataImage,
  { resourceType, resourceName, changes }: ResourceChanges,
): { readonly failed: ItemError } | undefined {
  const names = changes.map(({ name }) => name)
  if (new Set(names).size < names.length) return failure('INVALID_REQUEST', 'Error due to duplicate config keys')
  const nothing = changes.find(({ operation, value }) => operation !== 'delete' && value === null)
  if (nothing !== undefined) return failure('INVALID_REQUEST', `Null value not supported for : ${nothing.name}`)
  if (resourceType === 'topic') {
    if (resourceName === '') return failure('INVALID_REQUEST', 'Default topic resources are not allowed.')
    if (image.topicsByName.has(resourceName)) return undefined
    return failure('UNKNOWN_TOPIC_OR_PARTITION', `The topic '${resourceName}' does not exist.`)
  }
  if (resourceType === 'group') {
    return resourceName === '' ? failure('INVALID_REQUEST', 'Default group resources are not allowed.') : undefined
  }
  if (!/^\d*$/.test(resourceName))
    return failure('INVALID_REQUEST', `Node id must be an integer, but it is: ${resourceName}`)
  const fixed = readOnlyBrokerConfigs(changes.flatMap(({ operation, name }) => (operation === 'delete' ? [] : [name])))
  return fixed.length === 0
    ? undefined
    : failure('INVALID_REQUEST', `Cannot update these configs dynamically: [${fixed.join(', ')}]`)
}

/** Applies and validates the changes to one resource, and returns its resulting configs. */
function applyChanges(
  image: MetadataImage,
  resource: ResourceChanges,
  before: ConfigTexts,
  replace: boolean,
  inputs: DecisionInputs,
): ItemResult<ConfigTexts> {
  // A request that replaces all configs lifts the deletion protection only if it names that config.
  const after = new Map(
    [...before].filter(([name, value]) => !replace || (name === deletionProtectionConfig && isProtectedBy(value))),
  )
  for (const change of resource.changes) {
    const failed = apply(image, resource, change, after, inputs)
    if (failed !== undefined) return { failed }
  }
  const failed = validateMinIsrChange(image, resource, before, replace, after)
  if (failed !== undefined) return { failed }
  // Existing configs are not validated again, because an earlier release may have accepted values that are invalid now.
  // This includes the unchanged values that a client repeats when it replaces all configs.
  const set = new Set(replace ? [] : resource.changes.map(({ name }) => name))
  const kept = new Map([...before].filter(([name]) => !set.has(name)))
  const problem = validateConfigs(image, resource, kept, after, inputs)
  return problem === undefined ? { value: after } : failure('INVALID_CONFIG', problem)
}

function validateConfigs(
  image: MetadataImage,
  { resourceType, resourceName }: ResourceChanges,
  kept: ConfigTexts,
  after: ConfigTexts,
  { config }: DecisionInputs,
): string | undefined {
  switch (resourceType) {
    case 'topic':
      return topicConfigProblem(after, kept)
    case 'broker':
      return brokerConfigProblem(resourceName, after, kept)
    // Use the cluster-wide limits, because any broker may coordinate the group.
    case 'group':
      return (
        groupConfigProblem(after, effectiveBrokerConfig(brokerLayers(image.configs, -1, config))) ??
        newDeadLetterTopicProblem(after, kept, image, brokerLayers(image.configs, -1, config))
      )
    default:
      return unreachable(resourceType)
  }
}

/**
 * Validates a change to a broker's min.insync.replicas. With ELR, all brokers must use the same value, so only the
 * cluster-wide value may be changed, and it may not be removed.
 */
function validateMinIsrChange(
  image: MetadataImage,
  { resourceType, resourceName }: ResourceChanges,
  before: ConfigTexts,
  replace: boolean,
  after: Map<string, string>,
): ItemError | undefined {
  const [was, becomes] = [before.get(minInSyncConfig), after.get(minInSyncConfig)]
  if (resourceType !== 'broker' || !isElrEnabled(image) || was === becomes) return undefined
  if (resourceName !== '')
    return itemError('INVALID_CONFIG', `Broker-level ${minInSyncConfig} cannot be altered while ELR is enabled.`)
  if (becomes !== undefined) return undefined
  if (!replace || was === undefined)
    return itemError('INVALID_CONFIG', `Cluster-level ${minInSyncConfig} cannot be removed while ELR is enabled.`)
  // Keep the value when a request that replaces all configs omits it.
  after.set(minInSyncConfig, was)
  return undefined
}

function apply(
  image: MetadataImage,
  { resourceType, resourceName }: ResourceChanges,
  { name, operation, value }: ConfigChange,
  after: Map<string, string>,
  { config }: DecisionInputs,
): ItemError | undefined {
  switch (operation) {
    case 'set':
      after.set(name, value ?? '')
      return undefined
    case 'delete':
      after.delete(name)
      return undefined
    case 'append':
    case 'subtract': {
      if (definitionOf(resourceType, name)?.type !== 'list') {
        return itemError(
          'INVALID_CONFIG',
          `Can't ${operation.toUpperCase()} to key ${name} because its type is not LIST.`,
        )
      }
      const layers = brokerLayers(
        image.configs,
        resourceType === 'broker' && resourceName !== '' ? Number(resourceName) : -1,
        config,
      )
      const described =
        resourceType === 'topic' ? effectiveTopicConfigs(after, layers, [name]) : effectiveBrokerConfigs(layers, [name])
      const members = splitList(after.get(name) ?? described[0]?.value ?? '')
      const named = splitList(value ?? '')
      const result =
        operation === 'append'
          ? [...members, ...named.filter((member) => !members.includes(member))]
          : members.filter((member) => !named.includes(member))
      after.set(name, result.join(','))
      return undefined
    }
    default:
      return unreachable(operation)
  }
}

function* diffRecords(
  { resourceType, resourceName }: ResourceChanges,
  before: ConfigTexts,
  after: ConfigTexts,
): Generator<ConfigRecord> {
  for (const name of before.keys())
    if (!after.has(name)) yield { type: 'config', resourceType, resourceName, name, value: undefined }
  for (const [name, value] of after)
    if (before.get(name) !== value) yield { type: 'config', resourceType, resourceName, name, value }
}
