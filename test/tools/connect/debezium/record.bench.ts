/**
 * Rewrites records.ndjson with real Debezium: `node bin/build/run.js test/tools/connect/debezium/record.bench.ts JARS`.
 * JARS is a folder with debezium-embedded, debezium-connector-postgres and their dependencies.
 */
import { execFileSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { startPostgres } from '../databases.ts'
import { taskTexts } from '../source-tasks.ts'
import { changes, common, configs, setup } from './configs.ts'

const here = 'test/tools/connect/debezium'
const server = await startPostgres()
if (server === undefined) throw new Error('PostgreSQL is not installed.')
const folder = await temporaryFolder()
const engine = {
  'offset.storage': 'org.apache.kafka.connect.storage.FileOffsetBackingStore',
  'status.update.interval.ms': '500',
}
const all = Object.entries(configs).map(([name, config]) => {
  const own = { name, 'slot.name': name, 'offset.storage.file.filename': join(folder, name) }
  return Object.fromEntries(
    [...taskTexts(server, { ...common, ...config, ...engine, ...own })].filter(([, value]) => value !== ''),
  )
})
try {
  const plan = join(folder, 'plan.json')
  await writeFile(plan, JSON.stringify({ url: server.url, setup, changes, configs: all }))
  const options = ['-XX:TieredStopAtLevel=1', '-Dfile.encoding=UTF-8', '-cp', join(process.argv[2] ?? '.', '*')]
  execFileSync('java', [...options, `${here}/Recorder.java`, plan, `${here}/records.ndjson`], { stdio: 'inherit' })
} finally {
  await server.stop()
  await removeFolder(folder)
}
