/**
 * Random ACLs, credentials and quotas for tests. There are few distinct names, so changes often affect the same entry.
 */
import {
  type Acl,
  type AclFilter,
  operationCodes,
  patternTypeCodes,
  permissionCodes,
  resourceTypeCodes,
} from '../../../lib/common/acls.ts'
import type { SecurityRequest } from '../../../lib/node/controller/security-requests.ts'
import type { SecurityImage } from '../../../lib/node/metadata/security-image.ts'
import type { QuotaEntity, ScramCredential, SecurityRecord } from '../../../lib/node/metadata/security-records.ts'
import type { Seeded } from '../../support/seed.ts'

const namesOf = <K extends string>(codes: Readonly<Record<K, number>>): readonly K[] => Object.keys(codes) as K[]
const names = ['a', 'ab', '*'] as const

/** Generates a random ACL. */
export function randomAcl(random: Seeded): Acl {
  return {
    resourceType: random.pick(namesOf(resourceTypeCodes)),
    patternType: random.pick(namesOf(patternTypeCodes)),
    resourceName: random.pick(names),
    principal: `User:${random.pick(names)}`,
    host: random.pick(['*', '::1']),
    operation: random.pick(namesOf(operationCodes)),
    permission: random.pick(namesOf(permissionCodes)),
  }
}

/** Generates an ACL filter with a random subset of fields. */
export function randomFilter(random: Seeded): AclFilter {
  const acl = randomAcl(random)
  const maybe = <T>(value: T): T | undefined => (random.below(3) === 0 ? value : undefined)
  return {
    resourceType: maybe(acl.resourceType),
    patternType: random.pick([undefined, 'match', acl.patternType]),
    resourceName: maybe(acl.resourceName),
    principal: maybe(acl.principal),
    host: maybe(acl.host),
    operation: maybe(acl.operation),
    permission: maybe(acl.permission),
  }
}

/** Generates a random SCRAM credential. */
export function randomCredential(random: Seeded): ScramCredential {
  const key = (): string => random.bytes(4).toString('base64')
  return {
    user: random.pick(names),
    mechanism: random.pick(['SCRAM-SHA-256', 'SCRAM-SHA-512']),
    salt: key(),
    storedKey: key(),
    serverKey: key(),
    iterations: 4096 + random.below(9),
  }
}

function randomEntity(random: Seeded): QuotaEntity {
  const name = random.pick([null, ...names])
  return random.pick<QuotaEntity>([
    { user: name },
    { clientId: name },
    { user: name, clientId: random.pick([null, 'c']) },
    { ip: name },
  ])
}

/** A record that is valid after `image`. */
export function randomSecurityRecord(image: SecurityImage, random: Seeded): SecurityRecord {
  const acl = random.pick([...image.acls.values(), undefined])
  const credential = random.pick([...image.credentials.values(), undefined])
  return random.pick<SecurityRecord>([
    acl === undefined ? { type: 'acl', ...randomAcl(random) } : { type: 'removeAcl', ...acl },
    credential === undefined
      ? { type: 'scramCredential', ...randomCredential(random) }
      : { type: 'removeScramCredential', user: credential.user, mechanism: credential.mechanism },
    {
      type: 'clientQuota',
      entity: randomEntity(random),
      key: random.pick(['producer_byte_rate', 'request_percentage']),
      value: random.pick([undefined, 0.5, 2 ** 60]),
    },
  ])
}

/** Generates a random security request. */
export function randomSecurityRequest(random: Seeded): SecurityRequest {
  const list = <T>(of: () => T): T[] => Array.from({ length: random.below(3) }, of)
  const { user, mechanism } = randomCredential(random)
  return random.pick<() => SecurityRequest>([
    () => ({ kind: 'createAcls', acls: list(() => randomAcl(random)) }),
    () => ({ kind: 'deleteAcls', filters: list(() => randomFilter(random)) }),
    () => ({ kind: 'alterCredentials', deletions: [{ user, mechanism }], upsertions: [] }),
    () => ({ kind: 'alterCredentials', deletions: [], upsertions: [randomCredential(random)] }),
    () => ({
      kind: 'alterQuotas',
      changes: [
        { entity: randomEntity(random), key: 'consumer_byte_rate', value: random.pick([null, random.below(3)]) },
      ],
    }),
  ])()
}
