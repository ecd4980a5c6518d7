/** Runs everyday tasks in the web UI on one node, and compares its numbers with those of the command line. */
import { readFile } from 'node:fs/promises'
import type { Browser, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { Consumer, Producer } from '../../../lib/client/index.ts'
import { bytes, count, duration, plural } from '../../../lib/web/page/parts/text.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, samsa, startNodeProcess } from '../../support/node-process.ts'
import { askAt } from '../http/node-http.ts'
import { cells, figure, findChromium, navigate, startChromium } from './browser.ts'

const chromium = findChromium()
/** Parsing this JSON would round the id, drop a zero and a duplicate field, and lose the line break. */
const odd = '{"id":12345678901234567890,"price":1.10,"a":1,"a":2,"city":"\\u6771\\u4eac"}\n'
const avro = Buffer.from([0, 0, 0, 0, 42, 0x2a, 0x63])

t.test(
  'browses groups, topics and records, and resends a record',
  { skip: chromium === undefined && 'there is no Chromium' },
  async (t) => {
    const url = `http://127.0.0.1:${await freePort()}`
    const [node, browser] = await Promise.all([
      startNodeProcess({ set: { 'samsa.http.listener': url } }),
      startChromium(chromium ?? ''),
    ])
    t.teardown(async () => {
      await Promise.all([browser.close(), node.kill()])
      await removeFolder(node.dataDir)
    })
    const { address: bootstrap } = node
    const ask = askAt(url)
    await ask('POST', '/api/topics', { name: 'a-first' })
    await ask('POST', '/api/topics', { name: 'orders', partitions: 3, configs: { 'retention.ms': '259200000' } })
    await using _ = await fill(bootstrap)

    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } })
    page.setDefaultTimeout(60_000)
    const errors: string[] = []
    page.on('pageerror', (error) => errors.push(String(error)))
    await page.goto(url)
    await navigate(page, 'Live')
    await page.locator('[data-partition="orders/0"]').waitFor()
    t.equal(await page.title(), 'Live – Samsa', 'the live view opens the topic that has records')
    const slow = await openWithSlowResponses(browser, url)
    await lists(t, page, bootstrap)
    await records(t, page)
    await oneRecord(t, page, url)
    await sendAgain(t, page)
    await slow.getByText('1 group').waitFor()
    await slow.unrouteAll({ behavior: 'ignoreErrors' })
    await slow.close()
    await node.kill()
    await page.getByText('The node is not responding.').waitFor()
    t.ok(await page.getByTitle('Show the whole record').count(), 'records stay visible when the node is gone')
    t.strictSame(errors, [])
  },
)

/**
 * Produces 300 orders round-robin to three partitions, consumes 100 of them in a group, and adds two unusual records.
 * Resolves with the group's only member.
 */
async function fill(bootstrap: string): Promise<Consumer> {
  await using producer = new Producer({ bootstrapServers: bootstrap })
  const since = Date.now() - 3_600_000
  await Promise.all(
    Array.from({ length: 300 }, (_, index) =>
      producer.send('orders', {
        key: `k${index}`,
        value: JSON.stringify({ n: index, customer: { city: index % 2 === 0 ? 'Lund' : 'Malmö' } }),
        partition: index % 3,
        timestamp: since + index * 1000,
      }),
    ),
  )
  const consumer = new Consumer({
    bootstrapServers: bootstrap,
    groupId: 'billing',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
  })
  let read = 0
  for await (const _ of consumer) if (++read === 100) break
  await consumer.commit()
  await producer.send('orders', { key: 'odd', value: odd, headers: { lines: 'a\nb' } })
  await producer.send('orders', { key: null, value: avro, partition: 1 })
  return consumer
}

/** Opens the group list with responses that take longer than its refresh interval, as in a large cluster. */
async function openWithSlowResponses(browser: Browser, url: string): Promise<Page> {
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  await page.route('**/api/groups', async (route) => {
    const response = await route.fetch()
    await new Promise((resolve) => setTimeout(resolve, 2500))
    await route.fulfill({ response })
  })
  await page.goto(`${url}/#/groups`)
  return page
}

/** Returns the text of a cell, identified by its row's text and its column's title. */
function cell(page: Page, row: string, title: string): Promise<string> {
  return page.getByRole('row').filter({ hasText: row }).locator(`[data-title="${title}"]`).innerText()
}

interface GroupJson {
  readonly lag: number
  readonly members: number
  readonly state: string
  readonly type: string
}

interface TopicJson {
  readonly partitions: number
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
  readonly partitionList: readonly {
    readonly startOffset: number
    readonly endOffset: number
    readonly sizes: readonly { readonly bytes: number }[]
  }[]
}

/** Runs a command with `--json` and parses its output. */
async function inTerminal<T>(bootstrap: string, args: readonly string[]): Promise<T> {
  return JSON.parse((await samsa([...args, '--json', '--bootstrap', bootstrap])).stdout) as T
}

async function lists(t: Test, page: Page, bootstrap: string): Promise<void> {
  const [{ groups }, { topics }] = await Promise.all([
    inTerminal<{ readonly groups: readonly [GroupJson] }>(bootstrap, ['group', 'describe', 'billing']),
    inTerminal<{ readonly topics: readonly [TopicJson] }>(bootstrap, ['topic', 'describe', 'orders', '--sizes']),
  ])
  const [[group], [topic]] = [groups, topics]
  await navigate(page, 'Groups')
  await page.getByRole('cell', { name: '202', exact: true }).waitFor()
  t.strictSame(
    await cells(page, 'billing', ['Lag', 'Members', 'State', 'Type']),
    [count(group.lag), count(group.members), group.state, group.type],
    'the group matches the command line',
  )
  t.strictSame([group.lag, group.members], [202, 1])
  assertMatch(t, await cell(page, 'billing', 'Oldest unread'), /^\d+ (min|h) old$/)
  t.equal(await cell(page, 'billing', 'Topics'), 'orders')
  await page.getByRole('link', { name: 'billing' }).click()
  await page.getByText(`The group is up to ${plural(group.lag, 'record')} behind`).waitFor()
  const member = page.getByRole('table', { name: 'Members' })
  t.strictSame(await member.locator('[data-title=Partitions], [data-title=Lag]').allInnerTexts(), [
    '3',
    count(group.lag),
  ])

  await navigate(page, 'Topics')
  await page.getByRole('cell', { name: '≤ 302', exact: true }).waitFor()
  const sum = (numbers: readonly number[]): number => numbers.reduce((all, value) => all + value, 0)
  const kept = sum(topic.partitionList.map(({ startOffset, endOffset }) => endOffset - startOffset))
  const size = bytes(sum(topic.partitionList.flatMap(({ sizes }) => sizes.map((replica) => replica.bytes))))
  t.strictSame(
    await cells(page, 'orders', ['Records', 'Size', 'Retention', 'Partitions', 'Replicas']),
    [
      `≤ ${count(kept)}`,
      size,
      duration(Number(topic.configs['retention.ms'])),
      count(topic.partitions),
      count(topic.replicationFactor),
    ],
    'the topic matches the command line',
  )
  t.equal(await cell(page, 'orders', 'Retention'), '3 d')
  await page.getByRole('link', { name: 'orders' }).click()
  await figure(page, 'Records')
    .getByText(`≤ ${count(kept)}`)
    .waitFor()
  for (const label of ['Size', 'On disk']) await figure(page, label).getByText(size, { exact: true }).waitFor()
  await page.goBack()
  await page.getByRole('cell', { name: '≤ 302', exact: true }).waitFor()
  await page.getByRole('button', { name: 'Records' }).click()
  assertMatch(
    t,
    await page.getByRole('row').nth(1).innerText(),
    /^orders/,
    'sorting puts the topic with the most records first',
  )
  await page.keyboard.press('/')
  await page.keyboard.type('first a')
  await page.reload()
  await page.getByText('1 topic').waitFor()
  await page.getByLabel('Search topics').press('Enter')
  await page.getByText('No records yet.').waitFor()
  t.equal(await page.title(), 'a-first – Samsa', 'a reload keeps the search, and Enter opens the first match')
  await page.getByRole('button', { name: 'Topic actions' }).click()
  await page.getByRole('menuitem', { name: 'Clone' }).click()
  await page.getByLabel('Configs').fill('retention.ms=2d')
  await page.getByLabel('Name').fill('orders-2')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'orders-2' }).waitFor()
  await figure(page, 'Records').getByText('0').waitFor()
  await navigate(page, 'Topics')
  await page.getByRole('cell', { name: '2 d', exact: true }).waitFor()
  await page.keyboard.press('/')
  await page.keyboard.type('orders')
  await page.keyboard.press('Enter')
  await page.locator('[data-stat=Partitions]').getByText('3').waitFor()
  t.equal(await page.title(), 'orders – Samsa', 'Enter opens the topic with exactly that name')
}

async function records(t: Test, page: Page): Promise<void> {
  await page.goto(`${new URL(page.url()).origin}/#/topics/orders`)
  await page.getByTitle('Show the whole record').first().waitFor()
  const partitions = await page.locator('td[data-title=Partition]').allInnerTexts()
  t.strictSame([...new Set(partitions)].sort(), ['0', '1', '2'], '"all partitions" shows all')
  await page.getByText('Avro, schema 42').waitFor()
  await page.getByLabel('From').fill('orders-2@50')
  await page.keyboard.press('Enter')
  await page.getByRole('row').nth(1).filter({ hasText: '50' }).waitFor()
  assertMatch(t, page.url(), /partition=2&from=50$/, 'a position copied from a client log is accepted')
  await page.goBack()
  await page.getByText('Avro, schema 42').waitFor()

  await page.getByText('Filter, columns, download').click()
  await page.getByLabel('customer.city').check()
  t.equal(await cell(page, 'k299', 'customer.city'), 'Malmö')
  await page.getByLabel('Where').fill("n >= 298 and customer.city = 'Lund'")
  await page.keyboard.press('Enter')
  await page.getByText('1 found in 302 records; new matches appear here').waitFor()
  await page.reload()
  await page.getByText('1 found in 302 records').waitFor()
  t.equal(await cell(page, 'k298', 'customer.city'), 'Lund', 'the filter and the columns survive a reload')
  await page.getByLabel('Where').fill('nn > 1')
  await page.keyboard.press('Enter')
  await page.getByText('no record has a value for "nn"').waitFor()
  // Change the URL while the user is already typing in the next field.
  await page.evaluate(`
    const { where, search } = document.querySelector('.questions').elements
    where.value = ''
    where.dispatchEvent(new Event('change', { bubbles: true }))
    search.focus()
    search.value = '東京'
  `)
  await page.getByText('no record has a value for "nn"').waitFor({ state: 'hidden' })
  await page.keyboard.press('Enter')
  await page.getByText('1 found in 302 records').waitFor()
}

async function oneRecord(t: Test, page: Page, url: string): Promise<void> {
  await page.getByTitle('Show the whole record').click()
  const dialog = page.getByRole('dialog')
  const shown = (await dialog.locator('pre').first().innerText()).replaceAll(/\s/g, '')
  t.equal(
    shown,
    '{"id":12345678901234567890,"price":1.10,"a":1,"a":2,"city":"東京"}',
    'the JSON is shown as it is stored',
  )
  const download = page.waitForEvent('download')
  await dialog.getByRole('button', { name: 'Download' }).first().click()
  t.equal(await readFile(await (await download).path(), 'utf8'), odd, 'the download has the exact bytes')
  await dialog.getByRole('button', { name: 'Hex' }).first().click()
  await dialog.getByText('7b 22 69 64').waitFor()

  await page.goto(`${url}/#/topics/orders?partition=2&at=2%2F50`)
  await dialog.getByText('orders/2 at 50').waitFor()
  await page.keyboard.press('ArrowRight')
  await dialog.getByText('orders/2 at 49').waitFor()
  assertMatch(t, page.url(), /at=2%2F49/, 'each record has its own URL')
  await page.keyboard.press('Escape')
}

async function sendAgain(t: Test, page: Page): Promise<void> {
  await page.goto(`${new URL(page.url()).origin}/#/topics/orders?search=odd`)
  await page.getByTitle('Show the whole record').first().click()
  await page.getByRole('button', { name: 'Resend' }).click()
  await page.getByLabel('Headers').fill('lines: a\\nb\nno colon')
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await page.getByText('"no colon" has no colon').waitFor()
  await page.getByLabel('Headers').fill('lines: a\\nb')
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await page.getByText(/^Stored in partition/).waitFor()
  await page.keyboard.press('Escape')
  await page.getByTitle('Show the whole record').nth(1).waitFor()
  const origin = new URL(page.url()).origin
  const response = await fetch(`${origin}/topics/orders/records?until=end&search=odd&in=key`)
  const [first, second] = (await response.text()).trim().split('\n')
  const content = (line = '{}'): unknown => {
    const { key, value, headers } = JSON.parse(line) as Record<string, unknown>
    return { key, value, headers }
  }
  t.strictSame(content(second), content(first), 'the resent record has the same bytes and headers')
}
