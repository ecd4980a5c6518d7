/** Tests topics files on a three-node cluster: `up --topics`, export, apply, and rejected changes. */
import { readFile, realpath, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch, assertRejects, containing } from '../../../support/assertions.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

let folder: string

/** Runs a command in the folder of the cluster. */
async function run(command: string, input = ''): Promise<{ readonly code: number | null; readonly out: string }> {
  const { code, stdout, stderr } = await runCommand(command.split(' '), { cwd: folder, input })
  return { code, out: stdout + stderr }
}

t.before(async () => {
  folder = await temporaryFolder()
  const topics = Array.from({ length: 200 }, (_, i) => `  t${i}: { partitions: ${1 + (i % 3)} }\n`).join('')
  const text = `defaults: { replicas: 5, config: { retention.ms: 7d, segment.ms: 1d } }\ntopics:\n${topics}`
  await writeFile(join(folder, 'topics.yaml'), text)
  const { code, out } = await run(`up --port 0 --topics topics.yaml ${setOptions(patientDetectors)}`)
  t.equal(code, 0, out)
  assertMatch(t, out, containing('Using only 3 replicas for t0, t1, t2, t3 and 196 others: the cluster has 3 brokers.'))
})

t.teardown(async () => {
  await run('down --wipe')
  await removeFolder(folder)
})

t.test('applying an export changes nothing, and applying an edited file is idempotent', async (t) => {
  const unchanged = `All topics already match the files.\nUsed the cluster in ${await realpath(join(folder, '.samsa'))}.\n`
  const exported = await run('topic export')
  t.equal(exported.out.match(/^ {2}t\d+:/gm)?.length, 200)
  t.strictSame(await run('topic apply -', exported.out), { code: 0, out: unchanged })
  const edited = exported.out
    .replaceAll(/^( {2}t1\d:\n {4}partitions: )\d/gm, '$14')
    .replaceAll(/^( {2}t2\d:\n {4}partitions: \d\n {4}replicas: )\d/gm, '$12')
    .replaceAll(/^( {2}t3\d:\n(?: {4}.*\n){3} {6}retention.ms: )\d+/gm, '$11h')
  await writeFile(join(folder, 'edited.yaml'), edited)
  const dryRun = await run('topic apply edited.yaml --dry-run')
  t.equal(dryRun.code, 6)
  t.equal(dryRun.out.match(/^alter /gm)?.length, 30, dryRun.out)
  const applied = await run('topic apply edited.yaml')
  t.equal(applied.code, 0, applied.out)
  const tableOf = (out: string): string => out.replace(/\n(Nothing|Done)[^]*/, '')
  t.equal(tableOf(applied.out), tableOf(dryRun.out), 'the dry run showed the same plan')
  t.strictSame(await run('topic apply edited.yaml'), { code: 0, out: unchanged })
  const fewer = Array.from({ length: 10 }, (_, i) => `t2${i}`).join(' ')
  await until(
    'the replicas are removed',
    async () => (await run(`topic describe ${fewer} --json`)).out.match(/"replicationFactor":2/g)?.length === 10,
  )
  assertMatch(t, (await run('topic list')).out, /^t10 +4 +3$/m)
  t.equal((await run('topic export')).out, edited.replaceAll(': 1h', ': 3600000'))
})

t.test('reports a rejected change with its file and line, including in a dry run', async (t) => {
  const text =
    'topics:\n  t0: { partitions: 1, config: { segment.bytes: 1 } }\n  t2: { partitions: 1 }\n  u: { config: { no.such: 1 } }\n'
  for (const flags of [' --dry-run', '']) {
    const { code, out } = await run(`topic apply -${flags}`, text)
    t.equal(code, 1, out)
    assertMatch(t, out, containing('samsa: standard input:3: topic "t2" has 3 partitions, and cannot have fewer.'))
    assertMatch(
      t,
      out,
      containing(
        'samsa: standard input:2: topic "t0": invalid config: Invalid value 1 for configuration segment.bytes',
      ),
    )
    assertMatch(
      t,
      out,
      containing('samsa: standard input:4: topic "u": invalid config: Unknown topic config name: no.such'),
    )
  }
})

t.test('"state: absent" deletes a topic, --prune resets configs, and --json lists the changes', async (t) => {
  const text = 'topics: { t0: { state: absent }, t3: { config: { retention.ms: 7d } } }'
  const { out } = await run('topic apply - --prune --json', text)
  t.strictSame(JSON.parse(out), {
    dryRun: false,
    changes: [
      { kind: 'delete', topic: 't0' },
      { kind: 'config', topic: 't3', name: 'segment.ms', from: '86400000', to: null },
    ],
    errors: [],
    undeclared: Array.from({ length: 200 }, (_, index) => `t${index}`)
      .filter((name) => !['t0', 't3'].includes(name))
      .sort(),
  })
  const exported = JSON.parse((await run('topic export --json')).out) as { readonly topics: Record<string, unknown> }
  t.equal(Object.keys(exported.topics).length, 199)
  t.strictSame(exported.topics['t3'], { partitions: 1, replicas: 3, config: { 'retention.ms': '604800000' } })
})

t.test('up starts no node if its topics file has errors', async (t) => {
  await writeFile(join(folder, 'wrong.yaml'), 'topics: { a: { partitions: x } }')
  const { code, out } = await run('up --dir other --topics wrong.yaml')
  t.equal(code, 2)
  assertMatch(
    t,
    out,
    'samsa: found 1 error; no topics were changed:\n  wrong.yaml:1: a: partitions: "x" is not valid. Expected a whole number from 1 to 2147483647.\n',
  )
  await assertRejects(t, readFile(join(folder, 'other', 'cluster.json')), { code: 'ENOENT' })
})
