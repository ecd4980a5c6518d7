/** Checks that docs/reference/commands.md matches the commands. `UPDATE=1` regenerates it. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { commandsPage } from './reference-page.ts'

const path = 'docs/reference/commands.md'

t.test('the command reference is up to date', async (t) => {
  const page = commandsPage()
  if (process.env['UPDATE'] === '1') writeFileSync(path, page)
  t.equal(readFileSync(path, 'utf8'), page, 'run "npm run generate"')
})
