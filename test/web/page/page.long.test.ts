/** Tests the web UI in a browser: triggering a failover, resetting offsets, HTML escaping, and offline playback. */
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { Consumer, Producer } from '../../../lib/client/index.ts'
import { assertExcludes, assertMatch, containing } from '../../support/assertions.ts'
import { removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { findChromium, navigate, startChromium } from './browser.ts'

const chromium = findChromium()
/** This changes the title if the web UI ever interprets user data as HTML. */
const evil = '<script>document.title="taken"</script><img src=x onerror="document.title=\'taken\'">'

t.test(
  'shows a failover, escapes user data, and plays a saved recording',
  { skip: chromium === undefined && 'there is no Chromium' },
  async (t) => {
    const folder = await temporaryFolder()
    const dir = ['--dir', join(folder, 'c')]
    t.teardown(() => removeClusterFolder(folder))
    const [up, browser] = await Promise.all([
      samsa(['up', '--port', '0', '--json', ...dir]),
      startChromium(chromium ?? ''),
    ])
    t.teardown(() => browser.close())
    const { bootstrap, nodes } = JSON.parse(up.stdout) as {
      bootstrap: string
      nodes: { id: number; httpPort: number }[]
    }
    const created = await samsa(['topic', 'create', 'a-first', 'orders', '--partitions', '1', ...dir])
    t.equal(created.code, 0, created.stderr)
    const stopped = new AbortController()
    const writing = write(bootstrap, stopped.signal)
    t.teardown(async () => {
      stopped.abort()
      await writing
    })
    const committed = commitOne(bootstrap)

    const context = await browser.newContext()
    context.setDefaultTimeout(60_000)
    const page = await context.newPage()
    const errors: string[] = []
    page.on('pageerror', (error) => errors.push(String(error)))
    const first = nodes[0]?.httpPort
    await page.goto(`http://127.0.0.1:${first}/#/live/orders`)
    const leader = await leaderOn(page)
    // Use the leader's own web UI, so that killing the leader also tests the UI's failover.
    await page.goto(`http://127.0.0.1:${nodes.find(({ id }) => id === leader)?.httpPort}/#/live/orders`)
    await page.getByText(`Live from node ${leader}`).waitFor()
    await page.getByRole('button', { name: 'explain' }).click()
    await failover(t, page, leader)
    await page.getByText(`node ${leader} was fenced`).first().waitFor()
    await followQuorum(t, page, leader, dir)
    await repair(t, page, leader)
    const second = await leaderOn(page)
    await failover(t, page, second)
    const saved = await save(page, join(folder, 'saved.html'))
    await page.reload()
    await unknownEnd(t, page, second)

    await committed
    await resetGroup(t, page)
    await sendRecord(t, page)
    await navigate(page, 'Nodes')
    await page.getByText('All brokers').waitFor()
    await page.goBack()
    await rejectedConfig(t, page)
    t.equal(await page.title(), 'orders – Samsa', 'no user data ran as script')
    t.equal(await page.locator('img, body script').count(), 0, 'no user data was rendered as HTML')

    await context.setOffline(true)
    await playSaved(t, page, saved, leader)
    t.strictSame(errors, [])
  },
)

/** Produces continuously, so that writes are in flight when a leader is killed. */
async function write(bootstrap: string, stopped: AbortSignal): Promise<void> {
  await using producer = new Producer({ bootstrapServers: bootstrap })
  while (!stopped.aborted) await producer.send('orders', { key: 'k', value: 'tea' }).catch(() => undefined)
}

/** Creates a group whose name contains HTML. */
async function commitOne(bootstrap: string): Promise<void> {
  await using consumer = new Consumer({ bootstrapServers: bootstrap, groupId: evil, topics: ['orders'] })
  for await (const _ of consumer) break
  await consumer.commit()
}

const lanes = (page: Page, state: string): Locator =>
  page.locator(`[data-partition="orders/0"] .lane[data-state="${state}"]`)

async function leaderOn(page: Page): Promise<number> {
  const text = await lanes(page, 'leader').textContent()
  return Number(/node (\d+)/.exec(text ?? '')?.[1])
}

/** Kills the leader in the web UI and waits for records on its successor. */
async function failover(t: Test, page: Page, leader: number): Promise<void> {
  const card = page.locator(`[data-node="${leader}"]`)
  await card.getByRole('button', { name: 'Kill' }).click()
  await lanes(page, 'leader')
    .filter({ hasNotText: `node ${leader}` })
    .waitFor()
  const end = page.locator('[data-partition="orders/0"] header small')
  const before = await end.textContent()
  await end.filter({ hasNotText: before ?? '' }).waitFor()
  t.pass('records arrive at the new leader')
}

/** A web UI that is opened while a node is down must show that node's log end offset as unknown. */
async function unknownEnd(t: Test, page: Page, down: number): Promise<void> {
  const [ofDown, ofOthers] = [{ hasText: `node ${down}` }, { hasNotText: `node ${down}` }]
  const all = page.locator('[data-partition="orders/0"] .lane')
  await all.filter(ofOthers).locator('.written').nth(1).waitFor()
  assertMatch(t, await all.filter(ofDown).innerText(), `node ${down} not in sync\nend unknown`)
  t.equal(await all.filter(ofDown).locator('.log.unknown').count(), 1, 'the log is not drawn as empty')
}

/** The quorum must show that the killed voter is out, and the same leader and epoch as the command line. */
async function followQuorum(t: Test, page: Page, killed: number, dir: readonly string[]): Promise<void> {
  const quorum = page.getByRole('region', { name: 'Raft quorum' })
  await quorum
    .locator('.lane.out[data-state="follower"]')
    .filter({ hasText: `node ${killed}` })
    .waitFor()
  await until('the quorum matches the command line', async () => {
    const { leaderId, leaderEpoch } = JSON.parse((await samsa(['quorum', 'describe', '--json', ...dir])).stdout || '{}')
    const badges = await quorum.locator('.badge').allInnerTexts()
    return badges.join() === `node ${leaderId} leads,epoch ${leaderEpoch}`
  })
  await page.getByRole('status', { name: 'Cluster health' }).getByText(`Node ${killed} is down`).waitFor()
  t.pass('the quorum and the health indicator show the failure')
}

async function repair(t: Test, page: Page, id: number): Promise<void> {
  const card = page.locator(`[data-node="${id}"]`)
  await card.getByRole('button', { name: 'Repair' }).click()
  await page.locator(`[data-node="${id}"][data-state="well"]`).waitFor()
  await lanes(page, 'in sync').nth(1).waitFor()
  t.pass('the node is in sync again')
}

async function save(page: Page, path: string): Promise<string> {
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Save' }).click()
  await (await download).saveAs(path)
  return path
}

async function resetGroup(t: Test, page: Page): Promise<void> {
  await navigate(page, 'Groups')
  await page.getByRole('link', { name: evil }).click()
  await page.getByText('Reset offsets').click()
  await page.getByLabel('Position').selectOption('the end')
  await page.getByRole('button', { name: 'Preview' }).click()
  await page.getByRole('button', { name: 'Reset', exact: true }).click()
  await page.getByText('The offsets have been reset.').waitFor()
  await page.keyboard.press('Escape')
  t.pass('the group is reset')
}

async function sendRecord(t: Test, page: Page): Promise<void> {
  await navigate(page, 'Topics')
  await page.getByRole('link', { name: 'orders' }).click()
  await page.getByText('Send a record').click()
  await page.getByRole('dialog').getByLabel('Key').fill(evil)
  await page.getByLabel('Value').fill(evil)
  await page.getByLabel('Headers').fill(`${evil}: ${evil}`)
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await page.getByText(/Stored in partition 0/).waitFor()
  await page.keyboard.press('Escape')
  await page.getByLabel('Search records').fill('onerror')
  await page.keyboard.press('Enter')
  await page.getByText('1 found').waitFor()
  await page.getByTitle('Show the whole record').first().click()
  const texts = await page.getByRole('dialog').locator('pre').allTextContents()
  t.strictSame(texts, [evil, evil, evil], 'the value, key and header are shown as text')
  await page.keyboard.press('Escape')
  await page.getByRole('dialog').waitFor({ state: 'hidden' })
}

/** Submits an invalid config value, which the error message echoes back. */
async function rejectedConfig(t: Test, page: Page): Promise<void> {
  await page.getByRole('link', { name: 'Configs' }).click()
  await page.getByLabel('Search configs').fill('cleanup.policy')
  await page.getByRole('button', { name: 'change' }).click()
  await page.getByLabel('cleanup.policy', { exact: true }).fill(evil)
  await page.keyboard.press('Enter')
  assertMatch(t, await page.getByRole('alert').textContent(), containing(evil))
}

/** Opens the saved file from disk, and rewinds to before the first kill. */
async function playSaved(t: Test, page: Page, path: string, leader: number): Promise<void> {
  t.ok((await stat(path)).size < 1_000_000, 'the file is smaller than 1 MB')
  assertExcludes(t, await readFile(path, 'utf8'), '<img')
  await page.goto(pathToFileURL(path).href)
  const slider = page.getByLabel('Time', { exact: true })
  await slider.focus()
  await page.keyboard.press('End')
  await page.getByText(`Node ${leader} registered again after a restart.`).first().waitFor()
  await page.keyboard.press('Home')
  await page.getByText(`Node ${leader} registered again after a restart.`).first().waitFor({ state: 'hidden' })
  t.equal(await leaderOn(page), leader, 'the recording shows the first leader again')
}
