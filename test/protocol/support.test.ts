/** Checks that docs/reference/protocol-support.md matches the schemas, or regenerates it. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { apis } from '../../lib/protocol/apis.ts'
import { missing, supportPage } from './support-page.ts'

const file = join('docs', 'reference', 'protocol-support.md')
const rewrite = 'npm run generate'

t.test('docs/reference/protocol-support.md is up to date', async (t) => {
  if (process.env['UPDATE'] === '1') writeFileSync(file, supportPage())
  const written = existsSync(file) ? readFileSync(file, 'utf8') : ''
  t.equal(written, supportPage(), `rewrite it with: ${rewrite}`)
})

t.test('no API key is listed twice, or as both supported and missing', async (t) => {
  const keys = [...apis.map((api) => api.key), ...missing.flatMap((area) => area.apis.map(([key]) => key))]
  t.strictSame(
    [...keys].sort((a, b) => a - b),
    [...new Set(keys)].sort((a, b) => a - b),
  )
})
