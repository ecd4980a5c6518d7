/** Tests `samsa ui` with two profiles, one of which is read-only and has a separate registry. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { Api } from '../../../lib/web/http/api.ts'
import { routeEffects, routeNames } from '../../../lib/web/http/effects.ts'
import { assertMatch } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { commandsWith } from '../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from '../http/node-http.ts'
import { findChromium, navigate, startChromium } from './browser.ts'

const cwd = await temporaryFolder()
const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
const { run, output } = commandsWith(() => ({ cwd, env }))
const dev = await createCluster({ topics: { plain: { partitions: 1 } } })
const prod = await createCluster({ topics: { payments: { partitions: 1 } } })
const avro = (name: string) => JSON.stringify({ type: 'record', name: 'R', fields: [{ name, type: 'long' }] })
for (const [name, text] of Object.entries({
  'cents.avsc': avro('cents'),
  'user.avsc': avro('userId'),
  'a.proto': 'syntax = "proto3"; message A { int32 amount = 1; }',
  prod: `bootstrap.servers=${prod.bootstrap}\nschema.registry.url=${dev.schemaRegistryUrl}\nbasic.auth.user.info=u:hunter2`,
  'copy.sql': 'create stream copied as select cents from payments;',
  'topics.json': JSON.stringify({ topics: { declared: { schema: 'cents.avsc' } } }),
  tls: 'security.protocol=SSL',
}))
  await writeFile(join(cwd, name), text)
await output(`profile create dev -b ${dev.bootstrap}`)
await output('profile create prod --command-config prod --read-only')
await output(`schema register users user.avsc -b ${prod.bootstrap}`)
await output(
  `produce payments --schema cents.avsc -b ${prod.bootstrap} --command-config prod`,
  '{"cents":1999}\n{"cents":5}',
)
await output(`group reset payments --topic payments --to-earliest --execute -b ${prod.bootstrap}`)
await output('produce plain --proto a.proto --profile dev', '{"amount":150}')
const server = await startChild(process.execPath, [program, ...'ui --profile dev --profile prod --json'.split(' ')], {
  env: { ...process.env, ...env },
})
t.teardown(async () => {
  server.process.kill()
  await Promise.all([server.ended, dev.stop(), prod.stop(), removeFolder(cwd)])
})
const { url } = JSON.parse(await until('the server listens', () => server.stdout() || undefined))
const ask = askAt(`${url}/clusters/prod`)

t.test('every route declares its effect', async (t) => {
  const api = new Api({ bootstrap: () => [], allowedHosts: [], node: undefined }, clientDeps(), '')
  api.close()
  t.strictSame(routeNames(api.app.routes).toSorted(), Object.values(routeEffects).flat().sort())
})

t.test('no route changes a read-only cluster, or reveals its credentials', async (t) => {
  const state = async () => {
    const texts = []
    for (const line of [
      'topic describe --json',
      'topic list --internal -q',
      'group list -q',
      'schema list --json',
      'consume __consumer_offsets -e -f .',
    ])
      texts.push(await output(`${line} --profile prod`))
    // Reading a topic changes its last users, which are not stored.
    return texts.map((text) => text.replaceAll(/"users":\{.*?\]\}/g, ''))
  }
  const before = await state()
  const registry = {
    reads: ['GET /', 'GET /subjects', 'POST /subjects/:subject', 'POST /compatibility/subjects/:subject/versions/1'],
    changes: [
      'POST /subjects/:subject/versions',
      'DELETE /subjects/:subject',
      'PUT /config',
      'PUT /mode',
      'POST /v1/takeover',
    ],
  }
  for (const name of ['payments', 'missing'])
    for (const effect of ['reads', 'changes'])
      for (const route of [...routeEffects[effect], ...registry[effect]]) {
        const values = { partition: 0, offset: 0, type: 'topic', action: 'pause', subject: `${name}-value` }
        const [method, path] = route.replaceAll(/:(\w+)/g, (_, key) => values[key] ?? name).split(' ')
        const body = method === 'GET' ? null : JSON.stringify({ schema: '"int"', schemaType: 'AVRO', references: [] })
        const response = await fetch(`${url}/clusters/prod${path}?until=end`, { method, body })
        const text = path === '/api/live' ? String(await response.body.cancel()) : await response.text()
        t.strictSame([response.status === 403, /hunter2|dTpodW50ZXIy/.test(text)], [effect === 'changes', false], route)
      }
  t.strictSame(await state(), before)
})

t.test('rejects other sites and unknown clusters, and keeps a consumer in its cluster', async (t) => {
  for (const headers of [{ origin: 'https://other.example' }, { host: 'other.example' }])
    t.equal((await ask('GET', '/api/topics', undefined, headers)).status, 403)
  t.equal((await askAt(url)('GET', '/clusters/other/api/topics')).status, 404)
  const { json } = await askAt(url)('POST', '/clusters/dev/consumers/g', { name: 'c' })
  t.equal(json.base_uri, `${url}/clusters/dev/consumers/g/instances/c`)
})

t.test("lists, searches and exports use the profile's registry, and end at `until`", async (t) => {
  for (const path of ['/api/topics/payments/records', '/api/topics/payments/search', '/topics/payments/records'])
    for (const [end, cents] of Object.entries({ 1: ['1999'], '2020-01-01': [], '2100-01-01': ['1999', '5'] })) {
      const { text } = await ask('GET', `${path}?decode=true&until=${end}`)
      t.strictSame(Array.from(text.matchAll(/cents\\":(\d+)/g), ([, number]) => number).sort(), cents, `${path} ${end}`)
    }
})

t.test("commands use the profile's registry, although the cluster has another schema with the same id", async (t) => {
  await output('profile create writer --command-config prod')
  await output('topic apply topics.json --profile writer')
  assertMatch(t, await output('schema show declared-value --profile dev'), /cents/)
  const args = [program, ...'stream run copy.sql --profile writer --timeout 120'.split(' ')]
  const stream = await startChild(process.execPath, args, { cwd, env: { ...process.env, ...env } })
  t.teardown(() => (stream.process.kill(), stream.ended))
  await until('the output topic exists', async () => (await output('topic list -q --profile prod')).includes('copied'))
  for (const line of ['consume payments -e --decode', 'sql select\t*\tfrom\tpayments', 'consume copied --max 2'])
    t.equal(await output(`${line} --profile prod`), '{"cents":1999}\n{"cents":5}\n', line)
})

t.test('asks for --profile before it shares the credentials of the current profile', async (t) => {
  await output(`profile create tls -b ${dev.bootstrap} --command-config tls`)
  await output('profile use tls')
  assertMatch(t, await run('http --port 0'), { code: 2, stderr: /Add --profile tls/ })
})

const chromium = findChromium()
t.test(
  'the web UI uses a .proto file, and switches clusters',
  { skip: !chromium && 'there is no Chromium' },
  async (t) => {
    const browser = await startChromium(chromium)
    t.teardown(() => browser.close())
    const page = await browser.newPage()
    page.setDefaultTimeout(120_000)
    await page.goto(`${url}/#/topics/plain`)
    await page.getByText('Filter, columns, download').click()
    await page.getByLabel('Decode with a .proto file').setInputFiles(join(cwd, 'a.proto'))
    await page.getByText('{"amount":150}').waitFor()
    await page.getByRole('button', { name: 'Send a record' }).click()
    await page.locator('textarea[name=value]').fill('{"amount":7}')
    await page.getByRole('button', { name: 'Send', exact: true }).click()
    await page.getByText('Stored in partition 0').waitFor()
    t.equal(await output('consume plain -e --from 1 --profile dev'), '\x08\x07\n')
    await page.keyboard.press('Escape')
    await page.getByRole('combobox', { name: 'Cluster' }).selectOption('prod')
    await page.getByRole('link', { name: 'payments' }).click()
    await page.getByText('{"cents":5}').waitFor()
    await page.getByLabel('Until').fill('1')
    await page.keyboard.press('Enter')
    await page.getByText('{"cents":5}').waitFor({ state: 'detached' })
    await page.getByText('{"cents":1999}').waitFor()
    // The list is also empty while it loads.
    t.equal(await page.getByText('{"cents":5}').count(), 0)
    t.equal(await page.getByRole('button', { name: /Send a record|Topic actions/ }).count(), 0)
    await navigate(page, 'Schemas')
    await page.getByRole('link', { name: 'payments-value' }).waitFor()
    assertMatch(t, await page.title(), /– prod$/)
  },
)
