/**
 * Runs the examples in docs/operate/migration.md, and compares their output with the page, ignoring sizes and times.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { runChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { promptedSteps } from '../../support/pages.ts'

const plain = (output: string): string =>
  output.replaceAll(/[\d.]+ [kM]?B\b/g, 'SIZE').replaceAll(/[\d.]+ m?s\b/g, 'TIME')

t.test('the examples in docs/operate/migration.md print the documented output', async (t) => {
  const topics = { orders: { partitions: 2 }, payments: {} }
  const [kafka, local] = await Promise.all([createCluster({ topics }), createCluster()])
  const folder = await temporaryFolder()
  t.teardown(() => Promise.all([kafka.stop(), local.stop(), removeFolder(folder)]))
  const producer = new Producer({ bootstrapServers: kafka.bootstrap })
  const records = Array.from({ length: 200 }, (_, index) => ({
    key: `customer-${index}`,
    value: JSON.stringify({ name: 'Ada', amount: index % 20 }),
    partition: index % 2,
  }))
  await producer.send('orders', records)
  await producer.send(
    'payments',
    records.slice(0, 100).map(({ key, value }) => ({ key, value })),
  )
  await producer.close()
  const admin = new Admin({ bootstrapServers: kafka.bootstrap })
  await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, nextOffset: 40 }])
  await admin.close()

  await writeFile(join(folder, 'samsa'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 })
  const env = {
    ...process.env,
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    SAMSA_BOOTSTRAP: local.bootstrap,
    XDG_CONFIG_HOME: folder,
  }
  const page = await readFile('docs/operate/migration.md', 'utf8')
  const steps = promptedSteps(page)
  t.equal(steps.length, 14, 'all examples are found')
  for (const { command, expected, file } of steps) {
    if (file !== undefined) {
      await writeFile(join(folder, file), expected)
      continue
    }
    const script = `(${command.replaceAll('kafka:9092', kafka.bootstrap).replace('samsa:9092', local.bootstrap)}) 2>&1`
    const { code, stdout } = await runChild('/bin/sh', ['-c', script], { cwd: folder, env, input: 'yes\n' })
    t.equal(code, 0, command)
    // The page leaves out the output of commands that only prepare a step.
    if (expected !== '') t.equal(plain(stdout.replace(local.bootstrap, 'localhost:9092')), plain(expected), command)
  }
  const there = new Admin({ bootstrapServers: local.bootstrap })
  const offsets = (await there.listGroupOffsets('billing')).map(({ topic, nextOffset }) => [topic, nextOffset])
  t.strictSame(
    Object.fromEntries(offsets),
    { orders: 40, 'last-orders': 0, 'test-orders': 40 },
    'group offsets are translated',
  )
  await there.close()
})
