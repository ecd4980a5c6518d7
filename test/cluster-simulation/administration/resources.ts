/** The resources that the administration job changes, and how the client changes and reads each of them. */
import { createAcls, deleteAcls, listAcls } from '../../../lib/client/admin/acls.ts'
import { alterConfigs, describeConfigs } from '../../../lib/client/admin/configs.ts'
import { createTopics, deleteTopics } from '../../../lib/client/admin/topics.ts'
import { setPassword } from '../../../lib/client/admin/users.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { type Acl, aclKey } from '../../../lib/common/acls.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { credentialKey } from '../../../lib/node/metadata/security-image.ts'
import type { AdminOperation } from '../../../lib/tools/chaos/core/admin/operations.ts'

type Value = AdminOperation['value']

/** A change. `run` resolves with false if the change is rejected, and throws if its outcome is unknown. */
export interface Change extends Pick<AdminOperation, 'action' | 'value'> {
  readonly run: (admin: Cluster) => Promise<boolean | void>
  /** The number of requests that the change needs without a retry. The default is 1. */
  readonly requests?: number
}

export interface Resource extends Pick<AdminOperation, 'resource' | 'name'> {
  /** Returns the possible changes. `serial` is different in each call. */
  readonly changes: (serial: number) => readonly Change[]
  readonly valueIn: (image: MetadataImage) => Value
  readonly read?: (admin: Cluster) => Promise<Value>
}

const timeoutMs = 30_000
export const present = 'present'
export const mechanism = 'SCRAM-SHA-256'
export const configuredTopic = 'configured'

const presence = (isPresent: boolean): Value => (isPresent ? present : null)

function isAccepted([{ error }]): boolean {
  if (error === undefined) return true
  if (/^(TOPIC_ALREADY_EXISTS|UNKNOWN_TOPIC)/.test(error.error)) return false
  throw error
}

export function topic(name: string): Resource {
  const settings = { name, partitions: 1, replicationFactor: -1, configs: {} }
  return {
    resource: 'topic',
    name,
    changes: () => [
      { action: 'create', value: present, run: (admin) => createTopics(admin, [settings], timeoutMs).then(isAccepted) },
      { action: 'delete', value: null, run: (admin) => deleteTopics(admin, [name], timeoutMs).then(isAccepted) },
    ],
    valueIn: ({ topicsByName }) => presence(topicsByName.has(name)),
    read: async (admin) => presence((await admin.metadata([name])).topics[0].error !== 'UNKNOWN_TOPIC_OR_PARTITION'),
  }
}

export function config(name: string): Resource {
  const owner = { type: 'topic', name: configuredTopic } as const
  return {
    resource: 'config',
    name,
    changes(serial) {
      const value = String(1_000_000 + serial)
      return [{ action: 'set', value, run: (admin) => alterConfigs(admin, owner, [{ name, value }], timeoutMs) }]
    },
    valueIn: ({ configs }) => configs.get(`topic/${configuredTopic}`)?.get(name) ?? null,
    async read(admin) {
      const [{ source, value }] = await describeConfigs(admin, owner, timeoutMs, [name])
      return source === 'topic' ? value : null
    },
  }
}

/** Returns the ACL that allows a user to change the configs of `configuredTopic`. */
export function permission(name: string): Resource {
  const acl: Acl = {
    resourceType: 'topic',
    patternType: 'literal',
    resourceName: configuredTopic,
    principal: `User:${name}`,
    host: '*',
    operation: 'alterConfigs',
    permission: 'allow',
  }
  const grant: Change = { action: 'set', value: present, run: (admin) => createAcls(admin, [acl], timeoutMs) }
  const revoke = async (admin: Cluster) => (await deleteAcls(admin, [acl], timeoutMs)).length > 0
  return {
    resource: 'acl',
    name,
    changes: () => [grant, grant, { action: 'delete', value: null, run: revoke }],
    valueIn: ({ security }) => presence(security.acls.has(aclKey(acl))),
    read: async (admin) => presence((await listAcls(admin, acl, timeoutMs)).length > 0),
  }
}

/** Returns a user whose value is the password. Each password is its own salt, so the metadata shows it. */
export function user(name: string): Resource {
  return {
    resource: 'user',
    name,
    changes(serial) {
      const password = `password-${serial}`
      const run = (admin: Cluster) => setPassword(admin, { name, password, salt: Buffer.from(password) }, timeoutMs)
      return [{ action: 'set', value: password, run, requests: 2 }]
    },
    valueIn({ security }) {
      const credential = security.credentials.get(credentialKey(name, mechanism))
      return credential === undefined ? null : Buffer.from(credential.salt, 'base64').toString()
    },
  }
}
