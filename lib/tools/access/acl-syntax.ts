/** Parses and formats the command-line syntax of ACLs, such as `app to read,write topic orders from 10.0.0.1`. */
import {
  type Acl,
  type AclOperation,
  type AclResourceType,
  anyName,
  anyUser,
  clusterName,
  operationCodes,
} from '../../common/acls.ts'
import { wordOf } from '../../client/acl-denials.ts'
import { usageFailure } from '../common/failure.ts'

const example = 'Example: "app to write orders".'

/** The keywords of the resource types. */
const typeWords: Readonly<Record<string, AclResourceType>> = {
  topic: 'topic',
  group: 'group',
  cluster: 'cluster',
  'transactional-id': 'transactionalId',
}

const operations = new Map(
  (Object.keys(operationCodes) as AclOperation[]).map((operation) => [wordOf(operation), operation]),
)

/** Converts a user name to a principal. `everyone` matches all users, and `Type:name` is passed through. */
export function principalOf(user: string): string {
  if (user === 'everyone' || user === anyName) return anyUser
  return user.includes(':') ? user : `User:${user}`
}

/** Whether the arguments name the role of an application, as in `app to run stream fraud.js`. */
export function isRole(words: readonly string[]): boolean {
  return words[1] === 'to' && words[2] === 'run'
}

/** Parses ACLs, leaving the permission type (allow or deny) to the caller. Throws Failure for invalid syntax. */
export function parseAcls(words: readonly string[]): Omit<Acl, 'permission'>[] {
  const [user, to, operationList, ...rest] = words
  if (user === undefined || to !== 'to') throw usageFailure('"to" must follow the user.', example)
  if (operationList === undefined) throw usageFailure('the operation is missing.', example)
  const { resource, host } = parseHost(rest)
  return operationList.split(',').map((word) => {
    const operation = operations.get(word.toLowerCase())
    if (operation === undefined)
      throw usageFailure(
        `"${word}" is not a valid operation.`,
        `The operations are ${[...operations.keys()].join(', ')}.`,
      )
    return { principal: principalOf(user), host, operation, ...parseResource(resource) }
  })
}

/** Splits a trailing `from ADDRESS` from the arguments. */
export function parseHost(words: readonly string[]): { readonly resource: readonly string[]; readonly host: string } {
  const from = words.at(-2) === 'from' ? words.at(-1) : undefined
  return from === undefined ? { resource: words, host: anyName } : { resource: words.slice(0, -2), host: from }
}

function parseResource(words: readonly string[]): Pick<Acl, 'resourceType' | 'patternType' | 'resourceName'> {
  const [first, second, ...more] = words
  if (first === undefined) throw usageFailure('the resource is missing.', example)
  if (more.length > 0) throw usageFailure(`unexpected argument "${more.join(' ')}".`, example)
  if (first === 'cluster' && second === undefined)
    return { resourceType: 'cluster', patternType: 'literal', resourceName: clusterName }
  const resourceType = second === undefined ? 'topic' : typeWords[first]
  if (resourceType === undefined || resourceType === 'cluster')
    throw usageFailure(
      `"${first}" is not a resource type.`,
      'Use "topic NAME", "group NAME", "transactional-id ID" or "cluster".',
    )
  const name = second ?? first
  if (name !== anyName && name.endsWith('*'))
    return { resourceType, patternType: 'prefixed', resourceName: name.slice(0, -1) }
  return { resourceType, patternType: 'literal', resourceName: name }
}

/** Formats an ACL in the syntax that would create it. */
export function describeAcl(acl: Acl): string {
  const { permission, principal, host, operation } = acl
  const user = principal === anyUser ? 'everyone' : principal.replace(/^User:/, '')
  const from = host === anyName ? '' : ` from ${host}`
  return `${permission} ${user} to ${wordOf(operation)} ${resourceWords(acl)}${from}`
}

function resourceWords({ resourceType, patternType, resourceName }: Acl): string {
  if (resourceType === 'cluster') return 'cluster'
  const word = Object.keys(typeWords).find((keyword) => typeWords[keyword] === resourceType) ?? resourceType
  return `${word} ${resourceName}${patternType === 'prefixed' ? '*' : ''}`
}

/** Sorts by user, then by resource. */
export function byUser(a: Acl, b: Acl): number {
  const [first, second] = [a, b].map((acl) => JSON.stringify([acl.principal, resourceWords(acl), acl.operation]))
  return (first ?? '') < (second ?? '') ? -1 : 1
}
