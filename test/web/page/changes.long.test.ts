/** Tests the actions of the web UI that change the cluster. Each shows a preview first, and respects ACLs. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { avro, optional } from '../../node/registry/support.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { stdoutOf } from '../../support/children.ts'
import { removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from '../http/node-http.ts'
import { accessibilityViolations, cells, findChromium, navigate, startChromium } from './browser.ts'

const chromium = findChromium()
/** A folder for a screenshot of each dialog, if they are wanted. */
const screenshots = process.env['SCREENSHOTS']

t.test('previews and makes changes', { skip: chromium === undefined && 'there is no Chromium' }, async (t) => {
  const context = await start(t)
  const errors: string[] = []
  context.page.on('pageerror', (error) => errors.push(String(error)))
  await context.page.goto(context.url)
  for (const step of [schemas, records, users, acls, quotas, rebalance, permissions, offline])
    await t.test(step.name, (t) => step(t, context))
  t.strictSame(errors, [])
})

async function start(t) {
  const folder = await temporaryFolder()
  const cli = async (line: string) =>
    JSON.parse(stdoutOf(line, await samsa([...line.split(' '), '--json', '--dir', join(folder, 'c')])))
  t.teardown(() => removeClusterFolder(folder))
  const [{ nodes }, browser] = await Promise.all([
    cli(
      `up --port 0 --timeout 120 --set authorizer.class.name=${standardAuthorizer} --set allow.everyone.if.no.acl.found=true`,
    ),
    startChromium(chromium ?? ''),
  ])
  t.teardown(() => browser.close())
  const url = `http://127.0.0.1:${nodes[0].httpPort}`
  const ask = askAt(url)
  await ask('POST', '/api/topics', { name: 'orders', partitions: 6, replicationFactor: 1 })
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  page.setDefaultTimeout(60_000)
  const dialog = page.getByRole('dialog')
  const button = (name: string) => dialog.getByRole('button', { name, exact: true })
  const inspect = async (t, name: string) => {
    t.strictSame(await accessibilityViolations(page), [], `${name} has no serious accessibility violation`)
    if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, `${name}.png`) })
  }
  /** Fills in the open dialog, and returns the text of its preview. */
  const preview = async (fields: Record<string, string> = {}): Promise<string> => {
    for (const [name, value] of Object.entries(fields)) {
      const field = dialog.locator(`[name="${name}"]`)
      await ((await field.evaluate(({ tagName }) => tagName)) === 'SELECT'
        ? field.selectOption(value)
        : field.fill(value))
    }
    if (Object.keys(fields).length > 0) await button('Preview').click()
    return dialog.getByRole('region', { name: 'Preview' }).innerText()
  }
  const open = (name: string) => page.getByRole('button', { name, exact: true }).first().click()
  const confirm = async (verb: string) => {
    await button(verb).click()
    await dialog.waitFor({ state: 'detached' })
  }
  const get = async (path: string) => (await ask('GET', path)).json
  return { page, url, ask, cli, dialog, button, inspect, preview, open, confirm, get }
}

async function schemas(t, { page, button, inspect, preview, open, confirm, get }) {
  await navigate(page, 'Schemas')
  await open('New schema')
  t.equal(
    await preview({ subject: 'orders-value', schema: avro('id') }),
    'This creates the subject orders-value, whose compatibility level is BACKWARD.',
  )
  t.strictSame(await get('/subjects'), [], 'a preview changes nothing')
  await confirm('Register')
  await open('New version')
  await inspect(t, 'schema-form')
  assertMatch(t, await preview({ schema: avro('id', 'count') }), containing('Field "count" has no default'))
  t.ok(await button('Register').isDisabled())
  await page.locator('dialog ins').first().waitFor()
  await inspect(t, 'schema-incompatible')
  await button('Back').click()
  assertMatch(
    t,
    await preview({ schema: avro('id', optional('count')) }),
    containing('It meets the compatibility level BACKWARD.'),
  )
  await confirm('Register')
  await page.getByText('Changes from v1 to v2').waitFor()
}

async function records(t, { page, url, dialog, button, inspect, open }) {
  await page.goto(`${url}/#/topics/orders`)
  await page.getByText('No records yet.').waitFor()
  const send = async (value: string) => {
    await dialog.locator('[name="value"]').fill(value)
    await button('Send').click()
  }
  await open('Send a record')
  await send('{"id":"one"}')
  await dialog.getByText('Field "id" must be a 32-bit integer').waitFor()
  await send('{"id":1}')
  await page.getByText('No records yet.').waitFor({ state: 'detached' })
  await inspect(t, 'send-record')
  await dialog.getByLabel('Encoding of the value').selectOption('')
  await dialog.getByText('cannot read plain text').waitFor()
  await send('{"id":2}')
  await page.getByRole('row').filter({ hasText: '"id":2' }).waitFor({ state: 'attached' })
  await page.keyboard.press('Escape')
  t.strictSame(
    [await cells(page, '"id":1', ['Encoding']), await cells(page, '"id":2', ['Encoding'])],
    [['Avro, schema 2'], ['no schema']],
  )
  await page.getByRole('row').filter({ hasText: '"id":1' }).getByRole('link').click()
  await open('Resend …')
  t.equal(await dialog.locator('[name="value"]').inputValue(), '{"id":1,"count":0}')
  await send('{"id":3,"count":0}')
  await dialog.getByText(/^Stored in partition/).waitFor()
  await page.keyboard.press('Escape')
  t.strictSame(await cells(page, '"id":3', ['Encoding']), ['Avro, schema 2'])
  await page.getByText('Filter, columns, download').click()
  const [download] = await Promise.all([page.waitForEvent('download'), open('Download these records')])
  const lines = (await readFile(await download.path(), 'utf8')).trim().split('\n')
  t.strictSame([download.suggestedFilename(), lines.length], ['orders.jsonl', 3])
  await inspect(t, 'records')
}

async function users(t, { page, inspect, preview, open, confirm, get }) {
  await navigate(page, 'Security')
  for (const name of ['app', 'old']) {
    await open('New user')
    assertMatch(t, await preview({ name, password: 'correct horse' }), containing(`This creates the user ${name} `))
    await confirm('Save')
  }
  await open('Change password of app')
  assertMatch(
    t,
    await preview({ password: 'battery staple' }),
    containing('replaces the password of the existing user app'),
  )
  await confirm('Save')
  await open('Delete user old')
  assertMatch(t, await preview(), containing('This deletes the user old'))
  await inspect(t, 'user-delete')
  await confirm('Delete user')
  await page.getByRole('button', { name: 'Delete user old' }).waitFor({ state: 'detached' })
  t.strictSame(await get('/api/users'), { users: [{ name: 'app', mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }] })
}

async function acls(t, { page, inspect, preview, open, confirm, get }) {
  await open('New ACL')
  await inspect(t, 'acl-form')
  t.equal(
    await preview({ user: 'app', operation: 'write', patternType: 'prefixed', resourceName: 'shop.' }),
    'The new ACL allows User:app the operation "write" on every topic whose name starts with "shop.".',
  )
  await confirm('Create ACL')
  await page.getByRole('button', { name: 'Delete ACL' }).waitFor()
  await inspect(t, 'security')
  t.strictSame((await get('/api/acls')).acls, [
    {
      principal: 'User:app',
      permission: 'allow',
      operation: 'write',
      resourceType: 'topic',
      patternType: 'prefixed',
      resourceName: 'shop.',
      host: '*',
    },
  ])
  await open('Delete ACL')
  assertMatch(t, await preview(), containing('This deletes the ACL that allows User:app'))
  await confirm('Delete ACL')
  await page.getByText('No ACLs', { exact: true }).waitFor()
}

async function quotas(t, { page, inspect, preview, open, confirm, get }) {
  await navigate(page, 'Quotas')
  await open('New quota')
  await inspect(t, 'quota-form')
  assertMatch(
    t,
    await preview({ name: 'app', producer_byte_rate: '2000', request_percentage: '50' }),
    /user app:\s+Write: from no limit to 2.0 kB\/s\s+Request time: from no limit to 50%$/,
  )
  await confirm('Save')
  await open('Change quotas of user app')
  assertMatch(t, await preview({ request_percentage: '' }), /user app:\s+Request time: from 50% to no limit$/)
  await inspect(t, 'quota-preview')
  await confirm('Save')
  await page.getByText('50%').waitFor({ state: 'detached' })
  t.strictSame((await get('/api/quotas')).quotas[0].values, [{ key: 'producer_byte_rate', value: 2000 }])
}

async function rebalance(t, { page, cli, inspect, preview, open, confirm, get, ask }) {
  await cli('reassign execute --topics orders --brokers 1 --wait')
  const stale = await get('/api/rebalance')
  await navigate(page, 'Reassignments')
  await open('Rebalance')
  assertMatch(t, await preview(), containing('and copies 4 replicas'))
  await page.getByRole('dialog').getByText('Partitions', { exact: true }).click()
  await inspect(t, 'rebalance')
  await confirm('Start rebalance')
  const hosts = async () => (await get('/api/topics/orders')).partitions.map(({ replicas }) => replicas.join()).sort()
  await until('the replicas have moved', async () => (await hosts()).join(' ') === '1 1 2 2 3 3')
  assertMatch(t, await ask('POST', '/api/rebalance', stale), {
    status: 409,
    json: { message: containing('Preview it again') },
  })
}

async function permissions(t, { page, cli, ask, dialog, button, preview, open, get }) {
  await ask('POST', '/api/topics', { name: 'skewed', partitions: 3, replicationFactor: 1 })
  await cli('reassign execute --topics skewed --brokers 1 --wait')
  const acl = { principal: 'User:*', permission: 'allow', patternType: 'literal', host: '*' }
  const cluster = { ...acl, resourceType: 'cluster', resourceName: 'kafka-cluster' }
  for (const name of ['locked', '_schemas'])
    await ask('POST', '/api/acls', { ...acl, resourceType: 'topic', resourceName: name, operation: 'describe' })
  await ask('POST', '/api/acls', { ...cluster, operation: 'all' })
  for (const operation of ['alterConfigs', 'alter'])
    await ask('POST', '/api/acls', { ...cluster, permission: 'deny', operation })
  await until('the ACLs apply', async () => (await get('/api/acls')).acls.length === 5)
  const assertDenied = async (verb: string) => {
    await button(verb).click()
    assertMatch(t, await dialog.getByRole('alert').innerText(), /permission|not allowed/)
    await page.keyboard.press('Escape')
  }
  for (const [view, action, fields, verb] of [
    ['Reassignments', 'Rebalance', {}, 'Start rebalance'],
    ['Schemas', 'New schema', { subject: 'locked-value', schema: '"int"' }, 'Register'],
    ['Security', 'New user', { name: 'other', password: 'secret' }, 'Save'],
    ['Security', 'Delete user app', {}, 'Delete user'],
    ['Security', 'New ACL', { user: 'app', resourceName: 'orders' }, 'Create ACL'],
    ['Security', 'Delete ACL', {}, 'Delete ACL'],
  ] as const) {
    await navigate(page, view)
    await open(action)
    await preview(fields)
    await assertDenied(verb)
  }
  await navigate(page, 'Quotas')
  await open('New quota')
  await dialog.locator('[name="producer_byte_rate"]').fill('1MB')
  await assertDenied('Preview')
}

async function offline(t, { page, url, cli, ask, dialog, inspect, open }) {
  await navigate(page, 'Nodes')
  await open('Kill node 3')
  await dialog.getByText('Kills the process immediately').waitFor()
  await page.keyboard.press('Escape')
  await cli('chaos kill 3')
  await until('the partitions are offline', async () => (await ask('GET', '/api/topics/orders')).json.offline === 2)
  assertMatch(t, await ask('GET', '/topics/orders/records?until=end'), {
    status: 503,
    json: { error: 'LEADER_NOT_AVAILABLE' },
  })
  await page.goto(`${url}/#/topics/orders`)
  await page.getByText('Filter, columns, download').click()
  await open('Download these records')
  await page.getByText('Nothing was saved. No leader responds for orders/').waitFor()
  await inspect(t, 'export-failed')
  await navigate(page, 'Transactions')
  await page.getByText('Some transactions may be missing, because 2 partitions have no leader').waitFor()
}
