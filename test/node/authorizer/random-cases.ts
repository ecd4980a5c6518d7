/**
 * Generates seeded random ACL sets and requests. kafka-decisions.txt holds the decisions of Kafka's StandardAuthorizer
 * for them, so it must be recorded again if the generator or the seed changes.
 */
import type { Requester, Resource } from '../../../lib/node/authorizer/acl-index.ts'
import type { AuthorizerSettings } from '../../../lib/node/authorizer/authorizer.ts'
import type { Acl, AclOperation } from '../../../lib/common/acls.ts'
import { seeded } from '../../support/seed.ts'

/** One request. */
export interface CaseRequest {
  readonly requester: Requester
  readonly operation: AclOperation
  /** An empty name checks whether any resource of the type is allowed. */
  readonly resource: Resource
}

/** A rule set with requests. */
export interface Case {
  readonly settings: AuthorizerSettings
  readonly acls: readonly Acl[]
  readonly requests: readonly CaseRequest[]
}

/** The number of rule sets, and the number of requests per set. */
export const ruleSets = 5000
export const requestsEach = 8

const types = ['topic', 'group', 'cluster', 'transactionalId'] as const
const names = ['*', 'a', 'ab', 'abc', 'abd', 'b', 'b.c', 'Z', '_', '!', 'kafka-cluster'] as const
/** In Kafka, ACLs for '*' miss resources whose names start with '*'. Samsa does not reproduce that bug. */
const patterns = [...names, '*a'] as const
const users = ['User:alice', 'User:bob', 'Group:alice', 'User:a:b'] as const
/** ACLs may name the wildcard user, but requests may not, because Kafka fails on a user with that name. */
const principals = [...users, 'User:*'] as const
const addresses = ['10.0.0.1', '10.0.0.2'] as const
const operations = [
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'clusterAction',
  'describeConfigs',
  'alterConfigs',
  'idempotentWrite',
] as const

/** Yields the rule sets in order. */
export function* randomCases(): Generator<Case> {
  const random = seeded(20)
  for (let i = 0; i < ruleSets; i++) {
    const settings = {
      superUsers: random.below(10) === 0 ? ['User:bob'] : [],
      allowsWithoutAcls: random.below(4) === 0,
    }
    // Each set uses few resource types, so that its ACLs overlap.
    const type = random.pick(types)
    const typeOf = (): (typeof types)[number] => (random.below(5) === 0 ? random.pick(types) : type)
    const acls = Array.from({ length: random.below(12) }, (): Acl => ({
      resourceType: typeOf(),
      patternType: random.below(2) === 0 ? 'literal' : 'prefixed',
      resourceName: random.pick(patterns),
      principal: random.pick(principals),
      host: random.below(2) === 0 ? '*' : random.pick(addresses),
      operation: random.below(6) === 0 ? 'all' : random.pick(operations),
      permission: random.below(3) === 0 ? 'deny' : 'allow',
    }))
    const requests = Array.from({ length: requestsEach }, (): CaseRequest => ({
      requester: { principal: random.pick(users), host: random.pick(addresses) },
      operation: random.pick(operations),
      resource: { type: typeOf(), name: random.below(6) === 0 ? '' : random.pick(names) },
    }))
    yield { settings, acls, requests }
  }
}
