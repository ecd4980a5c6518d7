/**
 * `KEYS=1000000 node dist-test/tools/streams/restore.bench.js` measures how soon a program with 1 KB of state per key
 * resumes after it is killed: with its state directory, and without it, when it must restore from the changelog.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Admin } from '../../../lib/client/api/admin.ts'
import { text } from '../../../lib/client/api/codecs.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { entryKey } from '../../../lib/tools/streams/state/state-database.ts'
import { cpuSeconds } from '../../bench/target.ts'
import { type Child, startChild } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { program } from '../../support/node-process.ts'

const keys = Number(process.env['KEYS'] ?? 1_000_000)
const partitions = 4
const code = `
import { program, text } from 'samsa/streams'
const values = program('values', { idleAfter: false })
values.stream('keys', text)
  .aggregate(() => '', (_, value) => value.padEnd(1000, '.'))
  .updates((now) => now.startsWith('mark'))
  .to('marks', text)
export default values
`

const cluster = await startCluster({ roles: ['broker,controller'] })
const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers, key: text, value: text })
const changelog = new Producer({ bootstrapServers })
const value = JSON.stringify('value'.padEnd(1000, '.'))
for (const topic of ['keys', 'marks']) await admin.createTopic(topic, { partitions })
const consumer = new Consumer({
  bootstrapServers,
  key: text,
  value: text,
  topics: ['marks'],
  autoOffsetReset: 'earliest',
  isolation: 'read-committed',
})
const marks = consumer[Symbol.asyncIterator]()
// The file must be inside the package, so that it can import samsa/streams.
const file = resolve('dist-test/tools/streams/values.mjs')
const folder = join(cluster.folder, 'state')
let child: Child | undefined

const start = (): Promise<Child> =>
  startChild(process.execPath, [program, 'stream', 'run', file, '--bootstrap', bootstrapServers, '--dir', folder])
const seconds = (since: number): string => `${((performance.now() - since) / 1000).toFixed(1)} s`

/** Resolves once all previously sent records have been processed. */
async function processed(): Promise<void> {
  for (let partition = 0; partition < partitions; partition++)
    await producer.send('keys', { key: `mark ${partition}`, value: 'mark', partition })
  for (let partition = 0; partition < partitions; partition++) await marks.next()
}

try {
  await writeFile(file, code)
  child = await start()
  await processed()
  const filling = performance.now()
  // Write the changelog records that the program would write for these keys, in pseudo-random key order.
  for (let number = 0; number < keys; number++) {
    const key = entryKey(Buffer.alloc(0), 0, (Math.imul(number, 2_654_435_761) >>> 0).toString(36))
    await changelog.enqueue('values-keys-aggregate-changelog', { key, value, partition: number % partitions })
  }
  await changelog.flush()
  console.log(`${keys} keys, written in ${seconds(filling)}`)
  for (const isLost of [true, false]) {
    child.process.kill('SIGKILL')
    await child.ended
    if (isLost) await rm(folder, { recursive: true })
    const started = performance.now()
    child = await start()
    await processed()
    const used = `${cpuSeconds([child.pid]).toFixed(1)} s of CPU`
    console.log(`${isLost ? 'without' : 'with'} its directory: ${seconds(started)}, ${used}. ${child.stderr().trim()}`)
  }
} finally {
  child?.process.kill('SIGKILL')
  await Promise.all([producer.close(), changelog.close(), consumer.close(), admin.close()])
  await cluster.end()
  await rm(file, { force: true })
}
