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

const folder = process.env['SAMSA_KAFKA_PROTOCOL'] ?? join('..', 'shared', 'kafka-protocol')
const skip = existsSync(join(folder, 'messages.json'))
  ? false
  : "Kafka's protocol tables are missing: set SAMSA_KAFKA_PROTOCOL to a folder with messages.json"

t.test('every Kafka API is either supported or listed as missing', { skip }, async (t) => {
  const theirs = JSON.parse(readFileSync(join(folder, 'messages.json'), 'utf8')) as {
    apis: readonly { apiKey: number; name: string; validVersions: string }[]
  }
  const live = theirs.apis.filter((api) => api.validVersions !== 'none').map((api) => `${api.apiKey} ${api.name}`)
  const ours = [
    ...apis.map((api) => `${api.key} ${api.name}`),
    ...missing.flatMap((area) => area.apis.map(([key, name]) => `${key} ${name}`)),
  ]
  t.strictSame(ours.sort(), [...live, '93 StreamsGroupTopologyDescriptionUpdate'].sort(), 'the table is from Kafka 4.3')
})
