/** Tests the overview and the administration views in a browser, and compares them with the command line. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { alterReassignments } from '../../../lib/client/admin/reassignments.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Producer, ShareConsumer } from '../../../lib/client/index.ts'
import { bytes, count } from '../../../lib/common/quantities.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { program, removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from '../http/node-http.ts'
import { accessibilityViolations, cells, figure, findChromium, navigate, startChromium } from './browser.ts'

const chromium = findChromium()

t.test(
  'shows the state of a cluster as the command line does',
  { skip: chromium === undefined && 'there is no Chromium' },
  async (t) => {
    const context = await start(t)
    const { page, url } = context
    const [errors, origins] = [[] as string[], new Set<string>()]
    page.on('pageerror', (error) => errors.push(String(error)))
    page.on('request', (request) => origins.add(new URL(request.url()).hostname))
    await page.goto(url)
    for (const step of [overview, groups, shareGroup, schemas, security, transactions, connectors, deletion, failure])
      await t.test(step.name, (t) => step(t, context))
    t.strictSame(errors, [])
    t.strictSame([...origins], ['127.0.0.1'], 'the web UI makes no external requests')
    const files = await Promise.all(['/', '/page.js', '/page.css'].map((path) => context.ask('GET', path)))
    t.ok(files.reduce((sum, { text }) => sum + gzipSync(text).length, 0) < 150_000, 'it is under 150 kB compressed')
  },
)

async function start(t) {
  const folder = await temporaryFolder()
  const connectPort = await freePort()
  const cli = async (line: string, ...more: string[]) => {
    const { stdout, stderr } = await samsa([...line.split(' '), ...more, '--json', '--dir', join(folder, 'c')])
    if (stdout === '') throw new Error(`samsa ${line}: ${stderr}`)
    return JSON.parse(stdout)
  }
  t.teardown(() => removeClusterFolder(folder))
  const set = [
    `authorizer.class.name=${standardAuthorizer}`,
    'super.users=User:ANONYMOUS',
    `samsa.http.connect.url=http://127.0.0.1:${connectPort}`,
  ]
  const [{ bootstrap: bootstrapServers, nodes }, browser] = await Promise.all([
    cli('up --port 0 --timeout 120', ...set.flatMap((entry) => ['--set', entry])),
    startChromium(chromium ?? ''),
  ])
  t.teardown(() => browser.close())
  const url = `http://127.0.0.1:${nodes[0].httpPort}`
  const ask = askAt(url)
  await using producer = new Producer({ bootstrapServers })
  for (const name of ['orders', 'refunds']) {
    // The first retention check would delete these old records.
    await ask('POST', '/api/topics', { name, partitions: 1, configs: { 'retention.ms': '-1' } })
    await producer.send(
      name,
      Array.from({ length: 600 }, (_, n) => ({ value: `{"n":${n}}`, timestamp: 1000 + n })),
    )
    await ask('POST', '/api/groups/billing/reset', { to: { kind: 'offset', value: 100 }, topic: name, execute: true })
  }
  await ask('POST', '/api/groups/audit/reset', { to: { kind: 'latest' }, topic: 'orders', execute: true })
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  page.setDefaultTimeout(60_000)
  return { page, url, ask, cli, folder, bootstrapServers, connectPort }
}

async function assertAccessible(t, page): Promise<void> {
  t.strictSame(await accessibilityViolations(page), [], `${await page.title()} has no serious accessibility violation`)
}

/** Waits until a statistic has exactly this text. */
function shows(page, label: string, text: string): Promise<void> {
  return figure(page, label).getByText(text, { exact: true }).waitFor()
}

/** Chooses an item of a menu with the keyboard alone. */
async function chooseByKeyboard(page, menu: string, item: string): Promise<void> {
  await page.getByRole('button', { name: menu }).press('Enter')
  await page.locator('[role=menuitem]:focus').waitFor()
  for (let step = 0; step < 3 && (await page.locator(':focus').innerText()) !== item; step++)
    await page.keyboard.press('ArrowDown')
  await page.keyboard.press('Enter')
}

async function overview(t, { page, cli, ask }): Promise<void> {
  await page.getByRole('heading', { name: 'The cluster is healthy' }).waitFor()
  await shows(page, 'Nodes up', '3 of 3')
  await until(
    'the controller',
    async () => (await figure(page, 'Controller').innerText()) === `Node ${(await cli('quorum describe')).leaderId}`,
  )
  await shows(page, 'Topics', '2')
  const { lag } = (await cli('group describe billing')).groups[0]
  await page.getByRole('region', { name: 'Consumer lag' }).getByText(count(lag)).waitFor()
  await page
    .getByRole('region', { name: 'Groups that need attention' })
    .getByRole('link', { name: 'billing' })
    .waitFor()
  const produced = async (query) =>
    (await ask('GET', `/api/traffic${query}`)).json.nodes
      .flatMap(({ intervals }) => intervals)
      .reduce((sum, { recordsIn }) => sum + recordsIn, 0)
  await until('the traffic of both topics', async () => (await produced('')) === 1200)
  t.equal(await produced('?topic=orders'), 600, 'the charts have each record once')
  await page.getByRole('region', { name: 'Records per second' }).locator('dd').first().getByText(/\d/).waitFor()
  await assertAccessible(t, page)
}

async function groups(t, { page, cli }): Promise<void> {
  await navigate(page, 'Groups')
  await page.locator('td[data-title=Lag]').getByText('1,000').waitFor()
  t.strictSame(await page.locator('td[data-title=Group]').allInnerTexts(), ['billing', 'audit'])
  // The diagnosis replaces the first cause when it arrives.
  assertMatch(t, await cells(page, 'billing', ['Cause', 'Lag']), [/no members/, '1,000'])
  await assertAccessible(t, page)
  await page.getByRole('link', { name: 'billing' }).press('Enter')
  await shows(page, 'Lag', '1,000')
  await page.getByRole('button', { name: 'Reset offsets' }).press('Enter')
  await page.getByRole('dialog').getByLabel('Topic').selectOption('refunds')
  await page.getByLabel('Position').selectOption('the end')
  await page.getByRole('button', { name: 'Preview' }).press('Enter')
  await page.getByRole('table', { name: 'New offsets' }).waitFor()
  await assertAccessible(t, page)
  await page.getByRole('button', { name: 'Reset', exact: true }).press('Enter')
  await page.getByText('The offsets have been reset.').waitFor()
  await page.keyboard.press('Escape')
  await shows(page, 'Lag', '500')
  t.equal((await cli('group describe billing')).groups[0].lag, 500, 'only one topic was reset')
}

async function shareGroup(t, { page, url, ask, bootstrapServers }): Promise<void> {
  await using admin = new Admin({ bootstrapServers })
  await admin.alterConfigs(
    { type: 'group', name: 'workers' },
    { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.workers' },
  )
  await admin.createTopic('jobs', { partitions: 1 })
  await ask('POST', '/topics/jobs/records', 'poison')
  await using consumer = new ShareConsumer({
    bootstrapServers,
    groupId: 'workers',
    topics: ['jobs'],
    onError: () => {},
  })
  void consumer.forEach(() => Promise.reject(new Error('cannot handle it'))).catch(() => undefined)
  await navigate(page, 'Groups')
  t.strictSame(await cells(page, 'workers', ['Type']), ['share'])
  await page.goto(`${url}/#/groups/workers`)
  await page.locator('td[data-title="Dead letters"]').getByText('1').waitFor()
  const titles = ['Start', 'Dead letters', 'Discarded', 'Expired']
  await until('the start offset', async () => (await cells(page, 'jobs/0', titles)).join() === '1,1,0,0')
  const { nodes } = (await ask('GET', '/api/cluster')).json
  const metrics = await Promise.all(nodes.map(async ({ page: own }) => (await askAt(own)('GET', '/metrics')).text))
  t.strictSame(
    metrics.join('').match(/^samsa_share_group_unaccepted_records_total.*/gm),
    Object.entries({ dead_lettered: 1, discarded: 0, expired: 0 }).map(
      ([outcome, value]) =>
        `samsa_share_group_unaccepted_records_total{consumergroup="workers",topic="jobs",partition="0",outcome="${outcome}"} ${value}`,
    ),
  )
  await admin.alterConfigs({ type: 'topic', name: 'dlq.workers' }, { 'errors.deadletterqueue.group.enable': 'false' })
  await page.getByText('workers cannot write dead letters.').waitFor()
  await ask('POST', '/topics/jobs/records', 'kept')
  await page.getByText('workers cannot write dead letters, and is keeping 1 failed record.').waitFor()
  await page.getByText('Unhealthy').waitFor()
  const blocked = await Promise.all(nodes.map(async ({ page: own }) => (await askAt(own)('GET', '/metrics')).text))
  t.strictSame(blocked.join('').match(/^samsa_share_group_blocked_dead_letters.*/gm), [
    'samsa_share_group_blocked_dead_letters{consumergroup="workers",topic="jobs",partition="0",cause="config"} 1',
  ])
  const { groups } = (await ask('GET', '/api/lags')).json
  t.equal(groups.find(({ group }) => group === 'workers').status, 'unhealthy')
  await admin.alterConfigs({ type: 'topic', name: 'dlq.workers' }, { 'errors.deadletterqueue.group.enable': 'true' })
}

async function schemas(t, { page, url, ask, cli }): Promise<void> {
  const id = { name: 'id', type: 'long' }
  for (const fields of [[id], [id, { name: 'city', type: 'string', default: '' }]])
    await ask('POST', '/subjects/refunds-value/versions', {
      schema: JSON.stringify({ type: 'record', name: 'Refund', fields }),
    })
  const proto = 'syntax = "proto3"; message Parcel { message Size { int32 grams = 1; } Size size = 1; }'
  await ask('POST', '/subjects/parcels-value/versions', { schemaType: 'PROTOBUF', schema: proto })
  await ask('POST', '/topics/refunds/records?subject=parcels-value', '{"size":{"grams":250}}')
  await ask('POST', '/topics/refunds/records?subject=refunds-value', '{"id":9007199254740993,"city":"Oslo"}')
  await navigate(page, 'Schemas')
  const listed = (await cli('schema list')).find(({ subject }) => subject === 'refunds-value')
  t.strictSame(await cells(page, 'refunds-value', ['Format', 'Latest version', 'Schema id']), [
    'Avro',
    `${listed.version}`,
    `${listed.id}`,
  ])
  await assertAccessible(t, page)
  await page.goto(`${url}/#/topics/refunds?at=0%2F600`)
  const dialog = page.getByRole('dialog')
  const shown = async () => (await dialog.locator('pre').first().innerText()).replaceAll(/\s/g, '')
  await dialog.getByRole('link', { name: /^Protobuf, schema/ }).waitFor()
  t.equal(await shown(), '{"size":{"grams":250}}')
  await dialog.getByRole('button', { name: '"size"' }).press('Enter')
  await dialog.getByText('grams').waitFor({ state: 'hidden' })
  t.equal(await shown(), '{"size":{…}}', 'an object can be collapsed')
  await assertAccessible(t, page)
  await page.goto(`${url}/#/topics/refunds?at=0%2F601`)
  await dialog.getByText('Oslo').waitFor()
  t.equal(await shown(), '{"id":9007199254740993,"city":"Oslo"}')
  await dialog.getByRole('link', { name: `Avro, schema ${listed.id}` }).click()
  await page.locator('ins').first().waitFor()
  const added = (await page.locator('ins').allInnerTexts()).join('').replaceAll(/\s/g, '')
  t.strictSame([added, await page.locator('del').count()], ['{"name":"city","type":"string","default":""}', 0])
  await assertAccessible(t, page)
}

async function security(t, { page, cli }): Promise<void> {
  await cli('user create billing --generate')
  await cli('acl allow billing to read orders-*')
  await cli('quota set user billing write 10MB')
  const [{ users }, { acls }] = await Promise.all([cli('user list'), cli('acl list')])
  await navigate(page, 'Security')
  await page.getByText(`1 user, ${acls.length} ACL`).waitFor()
  const table = (name) => page.getByRole('table', { name }).locator('td').allInnerTexts()
  t.strictSame(await table('Users'), [
    'billing',
    users[0].mechanisms.join(', '),
    `${acls.length}`,
    'Change password Delete',
  ])
  t.strictSame(
    await table('ACLs'),
    acls.flatMap((acl) => [
      acl.principal,
      acl.permission,
      acl.operation,
      acl.resourceName,
      acl.resourceType,
      acl.patternType,
      'any',
      'Delete',
    ]),
  )
  await assertAccessible(t, page)
  await navigate(page, 'Quotas')
  t.strictSame(await cells(page, 'user billing', ['Write', 'Read']), ['10.0 MB/s', '–'])
  await assertAccessible(t, page)
}

async function transactions(t, { page, cli, bootstrapServers }): Promise<void> {
  await using producer = new Producer({ bootstrapServers, transactionalId: 'invoicing', transactionTimeoutMs: 600_000 })
  const transaction = await producer.beginTransaction()
  await transaction.send('orders', { value: 'pending' })
  const [{ state, producerId, partitions }] = (await cli('transaction list')).transactions
  await navigate(page, 'Transactions')
  t.strictSame(await cells(page, 'invoicing', ['State', 'Producer', 'Blocks consumers at']), [
    state,
    `${producerId}`,
    `orders/0 at ${partitions[0].firstOffset}`,
  ])
  await chooseByKeyboard(page, 'Actions for invoicing', 'Abort transaction')
  await page.getByRole('dialog').waitFor()
  await assertAccessible(t, page)
  await page.getByRole('button', { name: 'Abort transaction' }).press('Enter')
  await page.getByText('No transaction is open').waitFor()
  await assertRejects(t, transaction.commit(), { message: /fenced/i }, 'the producer cannot commit any more')
}

async function connectors(t, { page, folder, bootstrapServers, connectPort }): Promise<void> {
  await navigate(page, 'Connectors')
  await page.getByText(`The Connect worker at http://127.0.0.1:${connectPort} is not responding.`).waitFor()
  const file = join(folder, 'log.properties')
  await writeFile(file, `name=access-log\nconnector.class=FileStreamSource\nfile=${file}\ntopic=access-log\n`)
  const worker = await startChild(process.execPath, [
    program,
    'connect',
    'run',
    file,
    '--port',
    `${connectPort}`,
    '--bootstrap',
    bootstrapServers,
  ])
  t.teardown(() => void worker.process.kill('SIGKILL'))
  await page.getByRole('cell', { name: '1 of 1' }).waitFor()
  t.strictSame(await cells(page, 'access-log', ['State', 'Type', 'Class']), ['Running', 'source', 'FileStreamSource'])
  await assertAccessible(t, page)
  const ofWorker = async () =>
    (await askAt(`http://127.0.0.1:${connectPort}`)('GET', '/connectors/access-log/status')).json.connector.state
  for (const [action, state] of [
    ['Pause', 'Paused'],
    ['Resume', 'Running'],
  ]) {
    await chooseByKeyboard(page, 'Actions for access-log', action)
    await page.getByRole('cell', { name: state }).waitFor()
    t.equal(await ofWorker(), state.toUpperCase())
  }
  const restarted = page.waitForResponse(/restart$/)
  await chooseByKeyboard(page, 'Actions for access-log', 'Restart')
  t.equal((await restarted).status(), 204)
}

async function deletion(t, { page, url, ask }): Promise<void> {
  await page.goto(`${url}/#/topics/refunds/metrics`)
  await shows(page, 'Records', '≤ 602')
  await chooseByKeyboard(page, 'Topic actions', 'Delete topic')
  await page.getByText('Delete refunds and all its records?').waitFor()
  await page.keyboard.press('Escape')
  await page.locator('[aria-label="Topic actions"]:focus').waitFor()
  t.equal((await ask('GET', '/api/topics/refunds')).status, 200, 'nothing is deleted without confirmation')
  const confirm = async (menu, item) => {
    await chooseByKeyboard(page, menu, item)
    await page.getByRole('dialog').getByRole('button', { name: item }).press('Enter')
  }
  await confirm('Topic actions', 'Delete records')
  await shows(page, 'Records', '0')
  await confirm('Topic actions', 'Delete topic')
  await page.getByRole('link', { name: 'orders', exact: true }).waitFor()
  await page.getByRole('link', { name: 'refunds' }).waitFor({ state: 'hidden' })
  await assertAccessible(t, page)
  await page.goto(`${url}/#/groups/audit`)
  await confirm('Group actions', 'Delete group')
  await page.getByRole('link', { name: 'billing' }).waitFor()
  t.equal((await ask('GET', '/api/groups/audit')).status, 404)
}

/** Kills node 3, and starts a reassignment to it, which cannot finish. */
async function failure(t, { page, url, cli, ask, folder, bootstrapServers }): Promise<void> {
  await ask('POST', '/api/topics', { name: 'archive', partitions: 1, replicationFactor: 1 })
  await ask('POST', '/topics/archive/records', 'x'.repeat(5000))
  const move = async (replicas, ...flags) => {
    await writeFile(
      join(folder, 'plan.json'),
      JSON.stringify({ version: 1, partitions: [{ topic: 'archive', partition: 0, replicas }] }),
    )
    await cli('reassign execute', join(folder, 'plan.json'), ...flags)
  }
  await move([1], '--wait')
  await using admin = new Admin({ bootstrapServers })
  await admin.createTopic('halved', { assignments: [[1], [2]] })
  await navigate(page, 'Overview')
  await cli('chaos kill 3')
  await page.getByRole('heading', { name: 'The cluster is degraded' }).waitFor()
  await page.getByRole('list', { name: 'Events' }).getByText('Node 3 was fenced').last().waitFor()
  await shows(page, 'Nodes up', '2 of 3')
  const trouble = page.getByRole('region', { name: 'Partitions in trouble' }).getByRole('listitem')
  await trouble.filter({ hasText: 'orders' }).getByText('1 under-replicated').waitFor()
  const { partitions } = await cli('status')
  await shows(page, 'Under-replicated', count(partitions.underReplicated))
  await page.getByText(`Of ${count(partitions.partitions)} partitions`).waitFor()
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 390, height: 844 })
  await assertAccessible(t, page)
  await navigate(page, 'Live')
  await page.locator('.lane.out').first().waitFor()
  await assertAccessible(t, page)
  t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), 'the live view fits a phone')
  await page.setViewportSize({ width: 1440, height: 900 })
  const cluster = openCluster({ bootstrapServers })
  t.teardown(() => cluster.close())
  await alterReassignments(cluster, [{ topic: 'archive', partition: 0, replicas: [3] }], 60_000)
  await navigate(page, 'Reassignments')
  await page.locator('td[data-title=Size]').getByText(/\d/).waitFor()
  const shown = await cells(page, 'archive/0', ['From nodes', 'To nodes', 'Size', 'Copied'])
  const [{ leaderBytes }] = (await cli('reassign status')).reassignments
  assertMatch(t, shown, ['1', '3', bytes(leaderBytes), /node 3: not responding/])
  assertMatch(t, (await ask('GET', '/api/topics/archive')).json, { underReplicated: 0 }, 'a new replica does not count')
  await assertAccessible(t, page)

  await cli('chaos start 3')
  await cli('chaos kill 2')
  await page.goto(`${url}/#/topics/halved/partitions`)
  await page.locator('[data-stat=Records]').getByText('Without 1 unavailable partition').waitFor()
  await shows(page, 'Records', '0')
}
