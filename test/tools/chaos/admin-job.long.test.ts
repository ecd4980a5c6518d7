/** Tests that the admin workload detects lost ACLs and users, and removes its own. */
import t from 'tap'
import { deleteAcls, listAcls } from '../../../lib/client/admin/acls.ts'
import { deleteUser, listUsers } from '../../../lib/client/admin/users.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { checkAdministration } from '../../../lib/tools/chaos/core/admin/linearizability.ts'
import type { AdminOperation } from '../../../lib/tools/chaos/core/admin/operations.ts'
import { AdminJob } from '../../../lib/tools/chaos/engine/admin-job.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { until } from '../../support/waiting.ts'

const timeoutMs = 60_000
const cluster = await createCluster({
  nodes: 1,
  set: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
  },
})
t.teardown(() => cluster.stop())
const [host, port] = cluster.bootstrap.split(':')
const brokers = [{ id: 1, host, port: Number(port) }]

function newClient() {
  const deps = { clock: systemClock, random: systemRandom, connect: connectTcp }
  const client = chaosClient(brokers, deps, { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs })
  t.teardown(() => client.close())
  return client
}

t.test('writes when a fault begins, reports exactly the lost resources, and leaves none behind', async (t) => {
  const history: AdminOperation[] = []
  const recorder = { now: () => performance.now(), add: ({ operation }) => history.push(operation), trouble() {} }
  // No timer fires, so the job needs faults to write both kinds of resources, and reads them only at the end.
  const clock = { ...systemClock, after: () => ({ cancel() {} }) }
  const job = new AdminJob({ topic: 'run', replicas: 1, brokers, recoveryMs: timeoutMs, recorder, clock, newClient })
  const written = (kind: string) => history.find(({ resource, outcome }) => resource === kind && outcome === 'ok')?.name
  for (let fault = 0; fault < 2; fault++) job.onFault({ nodes: [1] })
  const [acl, user] = [await until('an ACL', () => written('acl')), await until('a user', () => written('user'))]
  const admin = newClient()
  await deleteAcls(admin, [{ resourceName: acl }], timeoutMs)
  await deleteUser(admin, { name: user, mechanisms: ['SCRAM-SHA-256'] }, timeoutMs)

  await job.finish()
  const violations = checkAdministration(history).map(({ operation }) => `${operation.resource} ${operation.name}`)
  t.strictSame(violations.sort(), [`acl ${acl}`, `user ${user}`])
  t.strictSame([await listAcls(admin, {}, timeoutMs), await listUsers(admin, [], timeoutMs)], [[], []])
})
