/** Describes the plan of a restore, for `--dry-run` and for the summary. */
import { plural } from '../../../common/quantities.ts'
import { brokerConfigs } from '../../../config/broker-configs.ts'
import type { ConfigDefinition } from '../../../config/define.ts'
import { type ConfigDelta, configDeltas } from '../../backup/restore/config-deltas.ts'
import type { RestorePlan } from '../../backup/restore/plan.ts'
import type { PlannedTopic } from '../../backup/restore/topics.ts'
import { describeAcl } from '../../access/acl-syntax.ts'
import { describeQuotas } from '../../access/quota-syntax.ts'

const pastTense = { create: 'Created', fill: 'Filled', set: 'Set', add: 'Added', skip: 'Skipped' } as const

/** One change of the target cluster. */
export interface Change {
  readonly type: 'topic' | 'offsets' | 'clusterConfig' | 'groupConfig' | 'user' | 'quota' | 'acl' | 'schemaIds'
  readonly action: keyof typeof pastTense
  /** The object of the action, such as `user "billing"`. */
  readonly description: string
}

/** Formats a change that was made. */
export function describeDone({ action, description }: Change): string {
  return `${pastTense[action]} ${description}.`
}

/** Lists all changes of a plan. */
export function changesOf({ topics, groups, settings, skippedSchemaIds }: RestorePlan): readonly Change[] {
  const each = (type: Change['type'], action: Change['action'], descriptions: readonly string[]): Change[] =>
    descriptions.map((description) => ({ type, action, description }))
  const quotas = settings.quotas.map(({ entity, values }) =>
    describeQuotas({ entity, values: Object.entries(values).map(([key, value]) => ({ key, value })) }),
  )
  return [
    ...topics.map(topicChange),
    ...each(
      'offsets',
      'set',
      groups.map(
        ({ groupId, offsets }) => `the offsets of group "${groupId}" in ${plural(offsets.length, 'partition')}`,
      ),
    ),
    ...each(
      'clusterConfig',
      'set',
      settings.clusterConfigs.map((config) => `the cluster config ${clusterConfigText(config)}`),
    ),
    ...each(
      'groupConfig',
      'set',
      settings.groupConfigs.map(
        ({ groupId, configs }) => `${configs.map(configText).join(', ')} for group "${groupId}"`,
      ),
    ),
    ...each('user', 'create', [...new Set(settings.credentials.map(({ user }) => `user "${user}"`))]),
    ...each(
      'quota',
      'set',
      quotas.map((quota) => `the quota: ${quota}`),
    ),
    ...each(
      'acl',
      'add',
      settings.acls.map((acl) => `the ACL: ${describeAcl(acl)}`),
    ),
    ...each('schemaIds', 'skip', skippedSchemaIds === 0 ? [] : [plural(skippedSchemaIds, 'schema id')]),
  ]
}

function topicChange({ topic, replicas, existing }: PlannedTopic): Change {
  const source = topic.name === topic.originalName ? '' : ` from "${topic.originalName}"`
  const configs = configDeltas(topic.configs, existing?.configs).map(configText)
  if (existing !== undefined) {
    const changes = configs.length === 0 ? '' : `, with ${configs.join(', ')}`
    return { type: 'topic', action: 'fill', description: `the existing topic "${topic.name}"${source}${changes}` }
  }
  const details = [plural(topic.partitions.length, 'partition'), plural(replicas, 'replica'), ...configs]
  return { type: 'topic', action: 'create', description: `topic "${topic.name}"${source} with ${details.join(', ')}` }
}

function configText({ name, value, previous }: ConfigDelta): string {
  return `${name}=${value}${previous === undefined ? '' : ` (instead of ${previous})`}`
}

/** Hides the values of passwords and of unknown configs, as DescribeConfigs does. */
function clusterConfigText(config: ConfigDelta): string {
  const definitions: Readonly<Record<string, ConfigDefinition>> = brokerConfigs
  return (definitions[config.name]?.type ?? 'password') === 'password' ? `${config.name}=[hidden]` : configText(config)
}
