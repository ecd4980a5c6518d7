/** Tests in a browser that the live view draws a bad link for as long as it lasts. */
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { stdoutOf } from '../../support/children.ts'
import { removeFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { findChromium, startChromium } from './browser.ts'

const chromium = findChromium()

t.test('the live view draws a cut link', { skip: chromium === undefined && 'there is no Chromium' }, async (t) => {
  const folder = await temporaryFolder()
  const run = async (line: string) =>
    JSON.parse(stdoutOf(line, await samsa([...line.split(' '), '--json', '--dir', join(folder, 'c')])))
  t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(folder)))
  const [{ nodes }, browser] = await Promise.all([run('up --port 0'), startChromium(chromium ?? '')])
  t.teardown(() => browser.close())
  await run('topic create orders --partitions 3')
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(`http://127.0.0.1:${nodes[0].httpPort}/#/live/orders`)

  await run('chaos link 2 3')
  const link = page.getByRole('status').filter({ has: page.getByRole('img', { name: 'link between nodes 2 and 3' }) })
  assertMatch(t, await link.innerText(), /The link between nodes 2 and 3 is slow or broken: responses take/)
  await run('chaos heal')
  await link.waitFor({ state: 'detached' })
})
