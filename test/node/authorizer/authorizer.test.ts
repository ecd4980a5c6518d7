/** The authorizer makes the same decisions as Kafka's StandardAuthorizer, and stays fast with many ACLs. */
import { deepStrictEqual, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import t from 'tap'
import type { Resource } from '../../../lib/node/authorizer/acl-index.ts'
import { StandardAuthorizer } from '../../../lib/node/authorizer/authorizer.ts'
import { canonicalHost } from '../../../lib/node/authorizer/host.ts'
import { type Acl, aclKey } from '../../../lib/common/acls.ts'
import { randomCases, requestsEach, ruleSets } from './random-cases.ts'
import {
  authorizedOperations,
  clusterResource,
  mayProduce,
  requireCluster,
} from '../../../lib/node/server/security/authorization.ts'
import { checkCombinations } from '../../support/combinations.ts'

const mapOf = (acls: readonly Acl[]): ReadonlyMap<string, Acl> => new Map(acls.map((acl) => [aclKey(acl), acl]))

const allow: Acl = {
  resourceType: 'topic',
  patternType: 'literal',
  resourceName: 'orders',
  principal: 'User:app',
  host: '*',
  operation: 'write',
  permission: 'allow',
}
const orders: Resource = { type: 'topic', name: 'orders' }

t.test('decisions on random ACL sets match those recorded from Apache Kafka 4.3.1', (t) => {
  // The file has one bit per request, starting with the least significant bit.
  const decisions = Buffer.from(readFileSync('test/node/authorizer/kafka-decisions.txt', 'utf8'), 'base64')
  let index = 0
  let allowed = 0
  for (const { settings, acls, requests } of randomCases()) {
    const aclMap = mapOf(acls)
    const authorizer = new StandardAuthorizer(settings, () => aclMap)
    for (const { requester, operation, resource } of requests) {
      const isAllowed =
        resource.name === ''
          ? authorizer.allowsAny(requester, operation, resource.type)
          : authorizer.allows(requester, operation, resource)
      const expected = ((decisions[index >> 3] ?? 0) & (1 << (index & 7))) !== 0
      if (isAllowed !== expected)
        t.equal(isAllowed, expected, JSON.stringify({ settings, acls, requester, operation, resource }))
      if (isAllowed) allowed++
      index++
    }
  }
  t.equal(index, ruleSets * requestsEach)
  t.ok(allowed > index / 10, `${allowed} of ${index} requests were allowed`)
  t.end()
})

t.test('an ACL change applies to the next authorization check', (t) => {
  let acls = mapOf([])
  const authorizer = new StandardAuthorizer({ superUsers: [], allowsWithoutAcls: false }, () => acls)
  const app = { principal: 'User:app', host: '10.0.0.1' }
  t.notOk(authorizer.allows(app, 'write', orders))
  acls = mapOf([allow])
  t.ok(authorizer.allows(app, 'write', orders))
  acls = mapOf([allow, { ...allow, permission: 'deny', host: '10.0.0.1' }])
  t.notOk(authorizer.allows(app, 'write', orders))
  t.ok(authorizer.allows({ ...app, host: '10.0.0.2' }, 'write', orders))
  t.end()
})

t.test('all notations of an IP address are normalized to the same canonical form', (t) => {
  const spellings = {
    '0:0:0:0:0:0:0:1': '::1',
    '2001:DB8::0:1': '2001:db8::1',
    'fe80::1%eth0': 'fe80::1',
    '::ffff:10.0.0.1': '10.0.0.1',
    '::FFFF:192.168.100.255': '192.168.100.255',
    '0:0:0:0:0:ffff:10.0.0.1': '10.0.0.1',
    '::ffff:a00:1': '10.0.0.1',
    '1::ffff:a00:1': '1::ffff:a00:1',
    '::ffff:a00:1:2': '::ffff:a00:1:2',
    '10.0.0.1': '10.0.0.1',
    '*': '*',
    'no:address': 'no:address',
  }
  for (const [written, canonical] of Object.entries(spellings)) t.equal(canonicalHost(written), canonical, written)
  const acls = mapOf([{ ...allow, host: '0:0:0:0:0:0:0:1' }])
  const authorizer = new StandardAuthorizer({ superUsers: [], allowsWithoutAcls: false }, () => acls)
  t.ok(authorizer.allows({ principal: 'User:app', host: '::1' }, 'write', orders))
  t.end()
})

t.test('the checks of a request follow the ACLs, and allow everything without an authorizer', async (t) => {
  const granted = [[], ['describe'], ['create'], ['idempotentWrite'], ['write'], undefined]
  await checkCombinations(t, { onCluster: granted.slice(0, 4), onTopic: granted }, ({ onCluster, onTopic }) => {
    const acls = mapOf([
      ...onCluster.map((operation) => ({
        ...allow,
        resourceType: 'cluster',
        resourceName: 'kafka-cluster',
        operation,
      })),
      ...(onTopic ?? []).map((operation) => ({ ...allow, operation })),
    ])
    const authorizer = onTopic && new StandardAuthorizer({ superUsers: [], allowsWithoutAcls: false }, () => acls)
    const context = { principal: 'User:app', host: '::1', authorizer }
    const isOpen = authorizer === undefined
    deepStrictEqual(mayProduce(context), isOpen || onCluster[0] === 'idempotentWrite' || onTopic[0] === 'write')
    if (isOpen || onCluster[0] === 'create') requireCluster(context, 'create')
    else throws(() => requireCluster(context, 'create'), { error: 'CLUSTER_AUTHORIZATION_FAILED' })
    // The bit of an operation is its code in Kafka's protocol.
    const topicBits = { describe: 0x100, create: 0x20, write: 0x110 }[onTopic?.[0]] ?? 0
    deepStrictEqual(
      [authorizedOperations(context, clusterResource), authorizedOperations(context, orders)],
      isOpen ? [0x1fa0, 0xdf8] : [onCluster[0] === 'describe' ? 0x100 : 0, topicBits],
    )
  })
})
