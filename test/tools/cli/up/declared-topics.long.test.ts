/** Tests that no client can create a declared topic before `samsa up --topics` does. */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Cluster } from '../../../../lib/client/cluster.ts'
import { closeGate, openGate } from '../../../../lib/tools/local-cluster/declaration-gate.ts'
import { clientOf } from '../../../../lib/tools/local-cluster/node-client.ts'
import { commandsWith } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const cwd = await temporaryFolder()
const dir = join(cwd, '.samsa')
const { run, output } = commandsWith(() => ({
  cwd,
  env: { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' },
}))
t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))

/** Looks a topic up as a producer does, and returns its partition count or its error. */
async function lookUp(name: string): Promise<string | number> {
  const { nodes } = JSON.parse(await readFile(join(dir, 'cluster.json'), 'utf8'))
  const own = clientOf(nodes, 60_000)
  const client = new Cluster({ ...own.options, clientId: 'app' }, own.deps)
  try {
    const [{ error, partitions }] = (await client.metadata([name], true)).topics
    return error === 'NONE' ? partitions.length : error
  } finally {
    for (const each of [own, client]) each.close()
  }
}

t.test('a waiting producer sees only the declared topic, and can create others afterwards', async (t) => {
  await writeFile(join(cwd, 'topics.yaml'), 'topics: { stock: { partitions: 6 } }')
  let isUp = false
  const up = output(`up --port 0 --topics topics.yaml --timeout 2m ${setOptions(patientDetectors)}`).finally(
    () => (isUp = true),
  )
  const seen = new Set()
  for (; !isUp; await delay(5)) seen.add(await lookUp('stock').catch(() => 'LEADER_NOT_AVAILABLE'))
  await up
  t.strictSame(seen.add(await lookUp('stock')), new Set(['LEADER_NOT_AVAILABLE', 6]))
  t.equal(await lookUp('other'), 'UNKNOWN_TOPIC_OR_PARTITION')
  await until('the automatic topic', async () => (await lookUp('other')) === 1)
})

t.test('the gate does not affect a running node', async (t) => {
  closeGate(dir, 3_600_000)
  t.equal(await lookUp('running'), 'UNKNOWN_TOPIC_OR_PARTITION')
})

t.test('behind a gate that a killed command has left, commands work, and the deadline opens it', async (t) => {
  await output('down')
  await output('up --timeout 2m')
  t.strictSame([await lookUp('held'), await lookUp('stock')], ['LEADER_NOT_AVAILABLE', 6])
  t.equal((await run('topic describe held')).code, 5)
  await output('topic apply - --timeout 2m', 'topics: { held: { partitions: 2 } }')
  await output('down')
  closeGate(dir, 2000)
  await output('up --timeout 2m')
  await until('the automatic topic', async () => (await lookUp('late')) === 1)
  t.equal(existsSync(join(dir, 'awaiting-topics')), true)
  openGate(dir)
})

t.test('a rejected file leaves the gate closed, and a new cluster does not inherit it', async (t) => {
  await output('down --wipe')
  await writeFile(join(cwd, 'broken.avsc'), '{"type":"record","name":"A","fields":[{"name":"a","type":"nothing"}]}')
  await writeFile(join(cwd, 'topics.yaml'), 'topics: { stock: { partitions: 6, schema: broken.avsc } }')
  t.equal((await run('up --port 0 --topics topics.yaml --timeout 1h')).code, 1)
  t.equal(await lookUp('stock'), 'LEADER_NOT_AVAILABLE')
  await output('down --wipe')
  await output('up --port 0 --timeout 2m')
  t.equal(await lookUp('stock'), 'UNKNOWN_TOPIC_OR_PARTITION')
})
