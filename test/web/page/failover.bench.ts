/** Measures the time from killing a leader in the web UI until its successor is shown. Fails if it exceeds the goal. */
import { join } from 'node:path'
import { removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { findChromium, startChromium } from './browser.ts'

const goalMs = 2000

const chromium = findChromium()
if (chromium === undefined) throw new Error('Chromium is not installed.')
const folder = await temporaryFolder()
const run = (words: string) => samsa([...words.split(' '), '--dir', join(folder, 'c')])
const browser = await startChromium(chromium)
try {
  const { nodes } = JSON.parse((await run('up --port 0 --json')).stdout)
  await run('topic create orders --partitions 1')
  const page = await browser.newPage()
  await page.goto(`http://127.0.0.1:${nodes[0].httpPort}/#/live/orders`)
  const lane = page.locator('[data-partition="orders/0"] .lane[data-state="leader"]')
  const leader = Number(/node (\d+)/.exec((await lane.textContent()) ?? '')?.[1])
  const startedAt = performance.now()
  await page.locator(`[data-node="${leader}"]`).getByRole('button', { name: 'Kill' }).click()
  await lane.filter({ hasNotText: `node ${leader}` }).waitFor()
  const tookMs = Math.round(performance.now() - startedAt)
  console.log(`The new leader was shown after ${tookMs} ms. The goal is ${goalMs} ms.`)
  if (tookMs > goalMs) process.exitCode = 1
} finally {
  await browser.close()
  await removeClusterFolder(folder)
}
