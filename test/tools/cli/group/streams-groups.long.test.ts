/** Streams groups in a node, and in the commands that show, copy and change groups. */
import t from 'tap'
import { createAcls } from '../../../../lib/client/admin/acls.ts'
import { updateFeatures } from '../../../../lib/client/admin/brokers.ts'
import { GroupCoordinator } from '../../../../lib/client/group-coordinator.ts'
import { streamsGroupHeartbeat } from '../../../../lib/protocol/schemas/88-streams-group-heartbeat.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { counting, streamsHeartbeat, streamsJoin } from '../../../support/topologies.ts'
import { until } from '../../../support/waiting.ts'
import { json, newLocation, run, start } from '../../backup/support.ts'

const set = {
  'group.streams.session.timeout.ms': 3_600_000,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}
const { cluster, client, admin, producer } = await start(t, { set })
const at = `--bootstrap ${cluster.bootstrap}`
const errorOf = ({ errorCode, errorMessage }) => ({ code: errorCode, message: errorMessage })
const send = (input) =>
  new GroupCoordinator(client, input.groupId).requestWithRetry({ api: streamsGroupHeartbeat, input, errorOf }, 60_000)
const join = (name: string) => send(streamsJoin(name, 'thread', counting(name)))
const causesOf = async (group: string) =>
  JSON.stringify((await run(`explain group ${group} --json ${at}`)).json()).match(/(?<="cause":")[^"]+/g)

t.test('nothing is stored until the upgrade is finalized', async (t) => {
  await updateFeatures(client, [{ name: 'streams.version', level: 0, upgradeType: 'safeDowngrade' }], 60_000)
  await assertRejects(t, join('app'), { error: 'UNSUPPORTED_VERSION', message: /finalize-upgrade/ })
  t.strictSame(await admin.listGroups(), [])
  assertMatch(t, await json(`cluster finalize-upgrade ${at}`), { changed: false, alsoEnabled: ['streams.version'] })
})

t.test('the commands show the tasks, the partitions and the lag of a group', async (t) => {
  await admin.createTopic('app', { partitions: 2 })
  await producer.send(
    'app',
    ['a', 'b', 'c'].map((value) => ({ partition: 0, value })),
  )
  await json(`group reset app --topic app:0 --to-offset 1 --execute ${at}`)
  await until('the member has tasks', async () => (await join('app')).activeTasks.length === 2)
  assertMatch(t, (await run(`topic describe app-changelog ${at}`)).out, /cleanup.policy.+compact/)
  assertMatch(t, await json(`group list --type streams ${at}`), { groups: [{ group: 'app', state: 'Stable' }] })
  const assignment = ['app', 'app-repartition'].map((topic) => ({ topic, partitions: [0, 1] }))
  assertMatch(t, await json(`group members app ${at}`), {
    groups: [
      { type: 'streams', members: [{ assignment, activeTasks: ['0_0', '0_1', '1_0', '1_1'], standbyTasks: [] }] },
    ],
  })
  assertMatch(t, (await json(`group lag ${at}`)).groups[0], { group: 'app', topic: 'app', lag: 2 })
  for (const words of ['group reset app --topic app --to-earliest --execute', 'group delete app'])
    assertMatch(t, await run(`${words} ${at}`), { code: 6, out: /member/ })
})

t.test('a backup has the offsets of a running group', async (t) => {
  const [location, target] = [await newLocation(t), await start(t)]
  await json(`backup create ${location} ${at}`)
  await json(`restore ${location} --bootstrap ${target.cluster.bootstrap}`)
  assertMatch(t, await target.admin.listGroupOffsets('app'), [{ topic: 'app', partition: 0, nextOffset: 1 }])
})

t.test('explain says why a group has no tasks', async (t) => {
  await join('typo')
  t.strictSame(await causesOf('typo'), ['no such topic'])
  await json(`topic alter app --partitions 3 ${at}`)
  await join('app')
  t.strictSame(await causesOf('app'), ['topology not ready'])
})

t.test('an empty group can be reset and deleted', async (t) => {
  await send(streamsHeartbeat('app', 'thread', -1))
  assertMatch(t, await json(`group reset app --topic app:0 --to-latest --execute ${at}`), { offsets: [{ after: 3 }] })
  assertMatch(t, await json(`group delete app ${at}`), { deleted: ['app'] })
})

t.test("internal topics are created with the member's permissions", async (t) => {
  await admin.createTopic('denied', { partitions: 1 })
  const acl = {
    patternType: 'literal',
    principal: 'User:ANONYMOUS',
    host: '*',
    operation: 'describe',
    permission: 'allow',
  }
  await createAcls(
    client,
    [
      { ...acl, resourceType: 'topic', resourceName: 'denied-changelog' },
      { ...acl, resourceType: 'cluster', resourceName: 'kafka-cluster' },
    ],
    60_000,
  )
  const detail = await until('the failure is reported', async () =>
    (await join('denied')).status.find(({ statusDetail }) => statusDetail.includes(';')),
  )
  assertMatch(t, detail, { statusCode: 3, statusDetail: /denied-changelog could not be created: Authorization failed/ })
})
