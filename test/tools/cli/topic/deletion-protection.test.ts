/** Tests that the cluster protects a topic from every client, and that each one learns how to lift the protection. */
import { writeFile } from 'node:fs/promises'
import t from 'tap'
import { assertMatch, assertRejects, containing } from '../../../support/assertions.ts'
import { newLocation, start } from '../../backup/support.ts'
import { alterConfigs } from '../../../../lib/protocol/schemas/33-alter-configs.ts'

const config = 'samsa.deletion.protection'
const advice = containing(`samsa config set topic orders ${config}=false`)

t.test('a protected topic and its records cannot be deleted until the protection is lifted', async (t) => {
  const topics = { orders: { partitions: 1, config: { [config]: 'true' } }, other: { partitions: 1 } }
  const { admin, producer, run, values } = await start(t, { topics })
  await producer.send('orders', { value: 'coffee' })
  const rejection = { code: 'POLICY_VIOLATION', message: advice }
  await assertRejects(t, admin.deleteTopic('orders'), rejection)
  await assertRejects(t, admin.deleteRecords({ topic: 'orders', partition: 0, nextOffset: 1 }), rejection)
  for (const command of ['topic empty orders', 'topic delete orders --dry-run', 'topic delete o* --yes'])
    assertMatch(t, await run(command), { code: 4, out: advice }, command)
  t.strictSame(await values('orders'), ['0=coffee'])
  t.equal((await run('topic describe other')).code, 5, 'the unprotected topic of the same request is deleted')
  t.equal((await run(`config set topic orders ${config}=false`)).code, 0)
  t.equal((await run('topic delete orders')).code, 0)
})

t.test('a topics file sets and exports the protection, and lifts it only explicitly', async (t) => {
  const [{ run }, file] = await Promise.all([start(t), newLocation(t)])
  const apply = async (settings: string, flags = '') => {
    await writeFile(file, `topics: { orders: { ${settings} } }`)
    return run(`topic apply ${file}${flags}`)
  }
  await apply(`config: { ${config}: true }`)
  t.equal((await apply(`config: { ${config}: true }`, ' --dry-run')).code, 0, 'the topic matches the file')
  t.equal((await apply('', ' --prune')).code, 0)
  assertMatch(t, (await run('topic export')).out, containing(`${config}: true`))
  for (const flags of [' --dry-run', ''])
    assertMatch(t, await apply('state: absent', flags), { code: 1, out: /"orders" is protected from deletion/ })
  await apply(`config: { ${config}: false }`)
  t.equal((await apply('state: absent')).code, 0)
  t.equal((await run('topic describe orders')).code, 5)
})

t.test('AlterConfigs replaces all other configs, but lifts the protection only if it names it', async (t) => {
  const { client, run, json } = await start(t, {
    topics: { orders: { config: { [config]: 'true', 'segment.ms': '1h' } } },
  })
  const replace = async (name: string, value: string) => {
    const resources = [{ resourceType: 2, resourceName: 'orders', configs: [{ name, value }] }]
    await (await client.anyBroker()).request(alterConfigs, { resources, validateOnly: false })
  }
  await replace('retention.ms', '-1')
  t.strictSame((await json('topic export')).topics.orders.config, { 'retention.ms': '-1', [config]: 'true' })
  await replace(config, 'false')
  t.equal((await run('topic delete orders')).code, 0)
})
