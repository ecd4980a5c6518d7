/** Restores the users, ACLs, quotas and configs of a secure cluster into another one. */
import { join } from 'node:path'
import t from 'tap'
import { Cluster } from '../../../lib/client/cluster.ts'
import { parseBootstrap } from '../../../lib/client/bootstrap.ts'
import { alterConfigs } from '../../../lib/client/admin/configs.ts'
import { exportMetadata } from '../../../lib/tools/backup/cut.ts'
import { localClientDeps } from '../../../lib/tools/local-cluster/node-client.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { endWithTest } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { json, newLocation, run, start } from './support.ts'

const location = await newLocation(t)

async function up(name: string) {
  const dir = join(location, '..', name)
  endWithTest(dir)
  const { bootstrap } = await json(`up --secure --nodes 1 --port 0 --timeout 90 --dir ${dir}`)
  const client = new Cluster({ bootstrap: parseBootstrap(bootstrap) }, localClientDeps(dir))
  t.teardown(() => (client.close(), run(`down --wipe --dir ${dir}`)))
  const settings = async () => {
    const { credentials, ...others } = (await exportMetadata(client, 30_000)).settings
    return { ...others, credentials: credentials.filter(({ user }) => user === 'billing') }
  }
  return { dir, bootstrap, client, settings }
}

t.test('the new cluster has the same settings, and its own administrator', async (t) => {
  const [source, target] = await Promise.all([up('source'), up('target')])
  for (const words of [
    'topic create orders',
    'user create billing --generate',
    'acl allow billing to write orders',
    'quota set user billing write 10MB',
  ])
    await json(`${words} --dir ${source.dir}`)
  await alterConfigs(source.client, { type: 'broker', name: '' }, [{ name: 'log.retention.ms', value: '-1' }], 30_000)
  await alterConfigs(
    source.client,
    { type: 'group', name: 'g' },
    [{ name: 'share.auto.offset.reset', value: 'earliest' }],
    30_000,
  )
  // The user "app" loses its ACLs, and gets only the permission that the manual names.
  const asApp = `-b ${source.bootstrap} --command-config ${join(source.dir, 'security/app.properties')}`
  await runCommand(['produce', 'orders', '--dir', source.dir], { input: 'first order' })
  await run(`consume orders --group billing --from beginning -n 1 --dir ${source.dir}`)
  for (const { dir } of [source, target]) await json(`acl remove app --dir ${dir}`)
  t.equal((await run(`backup ${location} ${asApp}`)).code, 4)
  await json(`acl allow app to alter cluster --dir ${source.dir}`)
  assertMatch(t, await json(`backup ${location} ${asApp}`), { topics: ['orders'], groups: ['billing'], records: 1 })
  assertMatch(t, await run(`restore ${location} --dir ${target.dir}`), {
    code: 0,
    out: containing('user "admin" already exists'),
  })
  const restored = await target.settings()
  t.strictSame(restored, await source.settings())
  for (const [name, value] of Object.entries(restored)) t.not(Object.keys(value).length, 0, name)
  assertMatch(t, await run(`consume orders --exit-at-end --dir ${target.dir}`), { code: 0, out: /^first order\n/ })

  assertMatch(t, await (await start(t)).run(`restore ${location}`), {
    code: 1,
    out: containing('this cluster has no authorizer'),
  })
})
