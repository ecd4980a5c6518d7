/** Checks that docs/reference/client-api.md matches the doc comments. `UPDATE=1` regenerates it. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { referencePage } from './reference-page.ts'

const path = 'docs/reference/client-api.md'

t.test('the client reference is up to date', (t) => {
  const page = referencePage()
  if (process.env['UPDATE'] === '1') writeFileSync(path, page)
  t.equal(readFileSync(path, 'utf8'), page, `run "UPDATE=1 node dist-test/client/reference.test.js"`)
  t.end()
})
