/**
 * An authenticated producer whose permission and password keep changing. A broker may learn of a change late, but it
 * must decide every write and every authentication by the metadata that it has, even on a connection that stays open.
 */
import { createAcls, deleteAcls } from '../../../lib/client/admin/acls.ts'
import { setPassword } from '../../../lib/client/admin/users.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { loginOf } from '../../../lib/client/sasl.ts'
import { type Acl, aclKey } from '../../../lib/common/acls.ts'
import { errorName } from '../../../lib/common/errors.ts'
import type { NodeId } from '../../../lib/common/ids.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { saslPort } from '../cluster.ts'
import { createTopic, eventually, hasCode, type Job, repeat } from './job.ts'
import { simulatedPace } from '../pace.ts'

const topic = 'permissions'
const mechanism = 'SCRAM-SHA-256'
const passwords = ['the first password', 'the second password']
const permission: Acl = {
  resourceType: 'topic',
  patternType: 'literal',
  resourceName: topic,
  principal: 'User:alice',
  host: '*',
  operation: 'write',
  permission: 'allow',
}

export const permissions: Job = async (deps) => {
  const { brokerIds, clock, choice, fail, imageOf } = deps
  const admin = deps.newClient()
  await createTopic(admin, topic, {})

  const write = async (id: NodeId, client: Cluster): Promise<void> => {
    const records = buildBatch([{ key: null, value: null, timestamp: clock.now() }])
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
    const connection = await client.anyBroker()
    const acls = imageOf(id)?.security.acls
    const input = { transactionalId: null, acks: -1, timeoutMs: 1500, topicData }
    const { responses } = await connection.request(produce, input, { maxVersion: 12 })
    const error = errorName(responses[0]?.partitionResponses[0]?.errorCode ?? -1)
    if (
      acls !== undefined &&
      acls === imageOf(id)?.security.acls &&
      (error === 'TOPIC_AUTHORIZATION_FAILED') !== !acls.has(aclKey(permission))
    )
      fail(
        `broker ${id} ${acls.has(aclKey(permission)) ? 'has' : 'lacks'} the ACL for a write, but responded with ${error}`,
      )
  }
  const authenticate = async (id: NodeId, client: Cluster, password: string): Promise<boolean> => {
    const stored = imageOf(id)?.security.credentials
    const isAccepted = await client.anyBroker().then(
      () => true,
      (error: Error) => (hasCode(error, 'SASL_AUTHENTICATION_FAILED') ? false : Promise.reject(error)),
    )
    if (stored === undefined || stored !== imageOf(id)?.security.credentials) return isAccepted
    // Each password is its own salt, so the metadata shows which one is valid.
    const salt = Buffer.from(password).toString('base64')
    const isValid = [...stored.values()].some(
      (credential) => credential.mechanism === mechanism && credential.salt === salt,
    )
    if (isAccepted !== isValid) fail(`broker ${id} ${isValid ? 'rejected a valid' : 'accepted an invalid'} password`)
    return isAccepted
  }
  /** Runs the life of one connection, and returns whether it has authenticated. */
  const runSession = async (password: string): Promise<boolean> => {
    const id = choice.pick(brokerIds)
    const login = loginOf({ mechanism, username: 'alice', password }, admin.deps.random)
    const client = chaosClient(
      [{ host: '127.0.0.1', port: saslPort(id) }],
      { ...admin.deps, login },
      simulatedPace.client,
    )
    try {
      if (!(await authenticate(id, client, password))) {
        await setPassword(admin, { name: 'alice', password, salt: Buffer.from(password) }, 5000)
        return false
      }
      for (const change of [createAcls, deleteAcls]) {
        await change(admin, [permission], 5000)
        await admin.delay(choice.below(200))
        await write(id, client)
      }
      return true
    } finally {
      client.close()
    }
  }
  const stop = repeat(deps, topic, 4, async () => void (await runSession(choice.pick(passwords))))
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () =>
      (await runSession('the last password')) ? undefined : 'a new password is not accepted',
    )
  }
}
