/** Starts a headless Chromium for tests of the web UI. */
import { accessSync, constants, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { type Browser, chromium, type Page } from 'playwright-core'

const names = ['chromium', 'chromium-browser', 'google-chrome']

/** Returns the path of Chromium, from the CHROMIUM variable or the PATH. */
export function findChromium(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  const candidates = names.flatMap((name) => folders.map((folder) => join(folder, name)))
  return [process.env['CHROMIUM'] ?? '', ...candidates].find(isExecutable)
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return path !== ''
  } catch {
    return false
  }
}

/** Starts Chromium with its background network requests disabled. */
export function startChromium(executablePath: string): Promise<Browser> {
  return chromium.launch({
    executablePath,
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update'],
  })
}

/** Opens a view through its link in the sidebar, and waits until it has replaced the previous view. */
export async function navigate(page: Page, name: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Samsa' }).getByRole('link', { name }).click()
  await page.locator('.sidebar nav a[aria-current]').filter({ hasText: name }).waitFor({ state: 'attached' })
}

/** Returns the contents of some cells, identified by their row's text and their columns' titles. */
export function cells(page: Page, row: string, titles: readonly string[]): Promise<readonly string[]> {
  const found = page.getByRole('row').filter({ hasText: row })
  return Promise.all(titles.map((title) => found.locator(`[data-title="${title}"]`).innerText()))
}

/** Returns the value of the statistic with this label. */
export function figure(page: Page, label: string) {
  return page.locator(`[data-stat="${label}"] .figure`)
}

/** Runs axe-core, and returns its serious and critical violations. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  if (await page.evaluate('typeof axe === "undefined"'))
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
  const { violations } = await page.evaluate('axe.run({ resultTypes: ["violations"], preload: false })')
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes: [first] }) => `${id}: ${first.html} ${first.failureSummary}`)
}
