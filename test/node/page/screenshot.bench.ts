/** Generates the picture in README.md: the web UI during a failover. Run it with `npm run screenshot`. */
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Producer } from '../../../lib/client/index.ts'
import { removeFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { findChromium, startChromium } from './browser.ts'

const chromium = findChromium()
if (chromium === undefined) throw new Error('Chromium is not installed.')
const folder = await temporaryFolder()
const run = (...args) => samsa([...args, '--dir', join(folder, 'cluster')])
const browser = await startChromium(chromium)
try {
  const { bootstrap, nodes } = JSON.parse((await run('up', '--port', '0', '--json')).stdout)
  await run('topic', 'create', 'orders', '--partitions', '3')
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
  await page.goto(`http://127.0.0.1:${nodes[1].httpPort}/#/live/orders`)
  const producer = new Producer({ bootstrapServers: bootstrap })
  let customer = 0
  const writeFor = async (durationMs) => {
    for (const end = performance.now() + durationMs; performance.now() < end; await setTimeout(20))
      await producer.send('orders', { key: `customer-${customer++}`, value: 'order' })
  }
  await writeFor(12_000)
  await Promise.all([run('chaos', 'kill', '1'), writeFor(6000)])
  await page.screenshot({ path: 'docs/failover.png' })
  await producer.close()
} finally {
  await browser.close()
  await run('down', '--wipe')
  await removeFolder(folder)
}
