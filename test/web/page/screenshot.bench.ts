/** Generates the picture in README.md: the web UI during a failover. */
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { removeFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { findChromium, startChromium } from './browser.ts'
import { startShop } from './demo-shop.ts'

const chromium = findChromium()
if (chromium === undefined) throw new Error('Chromium is not installed.')
const folder = await temporaryFolder()
const run = (...args) => samsa([...args, '--dir', join(folder, 'cluster')])
const browser = await startChromium(chromium)
try {
  const { bootstrap, nodes } = JSON.parse((await run('up', '--port', '0', '--json')).stdout)
  const url = `http://127.0.0.1:${nodes[1].httpPort}`
  const shop = await startShop(bootstrap, url)
  // The picture shows an election, so the node that is killed must be the active controller.
  await run('quorum', 'transfer', '1')
  const page = await browser.newPage({ viewport: { width: 1440, height: 830 }, deviceScaleFactor: 1.5 })
  await page.goto(`${url}/#/live/orders`)
  await setTimeout(15_000)
  await page.getByRole('button', { name: 'Kill node 1' }).click()
  await page.getByText('Node 1 was fenced').waitFor()
  await page.mouse.move(0, 0)
  await setTimeout(3000)
  await page.screenshot({ path: 'docs/failover.png' })
  await shop.stop()
} finally {
  await browser.close()
  await run('down', '--wipe')
  await removeFolder(folder)
}
