/** Crosses the problems of a cluster with groups: a blocked one is not healthy, and a working one is not blamed. */
import { open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { commandsWith } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { eventsUntil } from '../../../web/http/node-http.ts'
import { faultsOf, groupKinds, startGroups } from './running-groups.ts'

const cwd = await temporaryFolder()
const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
const { run, output } = commandsWith(() => ({ cwd, env }))
t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))
const patient = '--timeout 2m'
const { nodes } = JSON.parse(await output(`up --port 0 --json --set samsa.tail.cache.bytes=0 ${patient}`))
const bootstrap = nodes.map(({ port }) => `127.0.0.1:${port}`).join()

const layouts = {
  replicated: '--replica-assignment 1:2:3',
  strict: '--replica-assignment 1:2:3 -c min.insync.replicas=3',
  single: '--replica-assignment 3 -c min.insync.replicas=1',
}
const unavailable = ['coordinator unavailable', 'too few replicas in sync', 'no leader', 'node problem']

/** `topics` maps a layout to the causes of which the diagnosis must name one, or to undefined if its groups work. */
const rows = [
  {
    faults: ['kill 3'],
    problems: ['dead', 'underReplicated', 'underMinIsr', 'offline'],
    topics: { replicated: undefined, strict: ['too few replicas in sync'], single: ['no leader'] },
  },
  {
    faults: ['isolate 3'],
    problems: ['fenced', 'injectedFault'],
    topics: { replicated: undefined, single: ['no leader'] },
  },
  { faults: ['pause 3'], problems: ['unresponsive'], topics: { replicated: undefined, single: ['no leader'] } },
  { faults: ['disk-full 3'], problems: ['diskFull'], topics: { replicated: undefined } },
  { faults: ['link 2 3'], problems: ['badLink'], topics: { replicated: undefined } },
  { faults: ['kill 2', 'kill 3'], problems: ['noController'], topics: { replicated: unavailable } },
]

async function explain(topic: string, causes?: readonly string[]): Promise<string[]> {
  const results = await Promise.all(groupKinds.map((kind) => run(`explain group ${topic}-${kind} --json --timeout 20`)))
  // Without a quorum, the command may fail, which calls no group healthy.
  return results.flatMap(({ code, stdout, stderr }) =>
    code === 0 ? faultsOf(stdout, causes) : code === 3 && causes === unavailable ? [] : `${code}: ${stderr}`,
  )
}

async function untilStatusHas(kinds: readonly string[]): Promise<void> {
  const isReported = async (): Promise<boolean> => {
    const { health } = JSON.parse((await run('status --json')).stdout)
    return kinds.every((kind) => health?.problems?.some((problem) => problem.kind === kind))
  }
  await until(`status reports ${kinds.join()}`, isReported, 120_000)
}

/** Returns the order of the topics in the web UI's overview, once it knows of a topic below its minimum. */
async function worstTopics(): Promise<string[]> {
  const url = `http://127.0.0.1:${nodes[0].httpPort}/api/live?health=`
  return until('the overview lists the topics', async () => {
    const worst = await eventsUntil(url, (event, data) => (event === 'health' ? data['worst'] : undefined))
    const own = worst.filter(({ internal }) => !internal)
    const isKnown = own.length === 3 && own.some(({ offline, underMinIsr }) => offline === 0 && underMinIsr > 0)
    return isKnown && own.map(({ name }) => name)
  })
}

for (const [index, { faults, problems, topics }] of rows.entries())
  t.test(`${faults.join(', ')}: ${problems.join(', ')}`, async (t) => {
    const cases = []
    for (const [layout, causes] of Object.entries(topics)) {
      const topic = `${layout}${index}`
      await output(`topic create ${topic} ${layouts[layout]} ${patient}`)
      cases.push({ topic, causes, groups: startGroups(bootstrap, topic) })
    }
    t.teardown(async () => {
      for (const repair of ['chaos start all', 'chaos resume all', 'chaos heal', `wait healthy ${patient}`])
        await run(repair)
      await Promise.all(cases.map(({ groups }) => groups.stop()))
    })
    for (const { groups } of cases) await groups.progress()
    for (const fault of faults) await output(`chaos ${fault}`)
    await untilStatusHas(problems)
    if ('strict' in topics)
      t.strictSame(
        await worstTopics(),
        ['single', 'strict', 'replicated'].map((name) => name + index),
      )
    for (const { causes, groups } of cases) if (causes === undefined) await groups.progress()
    t.strictSame((await Promise.all(cases.map(({ topic, causes }) => explain(topic, causes)))).flat(), [])
  })

t.test('a corrupt batch without another copy: corruptLogs', async (t) => {
  const marker = 'the record that is corrupted'
  await output(`topic create corrupt ${layouts.single} ${patient}`)
  await output(`config set group corrupt-share share.auto.offset.reset=earliest ${patient}`)
  await output(`produce corrupt ${patient}`, `${marker.padEnd(100_000, '.')}\n`)
  await output(`produce corrupt ${patient}`, `${'.'.repeat(100_000)}\n`)
  await output('chaos stop 3')
  for (const entry of await readdir(join(cwd, '.samsa/node-3'), { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    const at = entry.isFile() ? (await readFile(path)).indexOf(marker) : -1
    if (at < 0) continue
    await using file = await open(path, 'r+')
    await file.write('/', at)
  }
  await output('chaos start 3')
  const groups = startGroups(bootstrap, 'corrupt')
  t.teardown(() => groups.stop())
  await untilStatusHas(['corruptLogs'])
  for (const kind of groupKinds)
    await until(`corrupt-${kind} has asked for the batch`, async () =>
      (await run(`group describe corrupt-${kind}`)).stdout.includes('corrupt '),
    )
  t.strictSame(await explain('corrupt', ['unreadable records']), [])
  // A consumer that keeps crashing is often in this state: its group has neither members nor committed offsets.
  await groups.stop()
  t.strictSame(await explain('corrupt', ['unreadable records']), [], 'without members')
})
