/** Upgrades node-0.3.0.json, the data directory of a node of Samsa 0.3.0 with three records in "orders". */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stdoutOf } from '../support/children.ts'
import { removeFolder, samsa, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { unpackFiles } from '../support/packed-files.ts'
import { until } from '../support/waiting.ts'

t.test('a node keeps store format 3 until the operator finalizes the upgrade', async (t) => {
  const dataDir = await temporaryFolder()
  unpackFiles(JSON.parse(readFileSync('test/integration/node-0.3.0.json', 'utf8')), dataDir)
  let node = await startNodeProcess({ dataDir })
  t.teardown(() => node.kill().then(() => removeFolder(dataDir)))
  const run = async (command, input?) =>
    stdoutOf(`samsa ${command}`, await samsa([...command.split(' '), '--bootstrap', node.address], { input }))
  const format = () => readFileSync(join(dataDir, 'samsa-format'), 'utf8')
  const advice = `run "samsa cluster finalize-upgrade --bootstrap ${node.address}"`

  await run('produce orders', '4\n')
  await run('cluster finalize-upgrade --dry-run')
  const status = await run('status')
  t.ok(status.includes(advice), status)
  t.equal(format(), '3\n')

  t.strictSame(JSON.parse(await run('cluster finalize-upgrade --json')), {
    feature: 'samsa.store.version',
    changed: true,
    alsoEnabled: ['streams.version'],
  })
  await until('the records are in segment files', async () => {
    const [store] = JSON.parse(await run('status --json')).stores
    return store.format === 4 && store.unmigratedBytes === 0
  })
  t.equal(format(), '4\n')
  t.equal(readdirSync(join(dataDir, 'segments')).filter((name) => name.startsWith('orders-0')).length, 1)

  await node.kill()
  node = await node.restart()
  t.equal(await run('consume orders --exit-at-end'), '1\n2\n3\n4\n')
  t.equal(await run('cluster finalize-upgrade'), 'The upgrade is already finalized.\n')
  t.notOk((await run('status')).includes('finalize'))
})
