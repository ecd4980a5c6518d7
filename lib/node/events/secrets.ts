/** Keeps the secrets of the metadata log out of events and printed records. */
import { brokerConfigs } from '../../config/broker-configs.ts'
import type { ConfigDefinition } from '../../config/define.ts'
import { groupOverrides } from '../../config/group-overrides.ts'
import { topicConfigs } from '../../config/topic-configs.ts'
import type { ConfigRecord, ConfigResourceType, MetadataRecord } from '../metadata/records.ts'

const tables: Readonly<Record<ConfigResourceType, Readonly<Record<string, Pick<ConfigDefinition, 'type'>>>>> = {
  topic: topicConfigs,
  broker: brokerConfigs,
  group: groupOverrides,
}

/** Whether a config is a password. As in DescribeConfigs, a config that this release does not know counts as one. */
export function isSecretConfig({ resourceType, name }: ConfigRecord): boolean {
  const table = tables[resourceType]
  return !Object.hasOwn(table, name) || table[name]?.type === 'password'
}

/** Returns a record without its password hash or its secret value. */
export function withoutSecrets(record: MetadataRecord): { readonly type: string } & Readonly<Record<string, unknown>> {
  if (record.type === 'scramCredential') {
    const { type, user, mechanism, iterations } = record
    return { type, user, mechanism, iterations }
  }
  const isSecret = record.type === 'config' && record.value !== undefined && isSecretConfig(record)
  return isSecret ? { ...record, value: '[hidden]' } : { ...record }
}
