/** Runs the suggested commands that delete clusters or remove nodes, and checks that nothing else is lost. */
import { existsSync } from 'node:fs'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { until } from '../../../support/waiting.ts'
import { userWith } from './user.ts'

const { cwd, run, output, follow } = await userWith(t, { SAMSA_DIR: '' })
const patient = '--timeout 120'
const folder = 'my project'
const dir = `--dir '${folder}/.samsa'`
const here = `${dir} ${patient}`

/** Repeats a command until it suggests another one, and returns the suggestion, which must name the cluster. */
const suggestion = (line: string, start: string): Promise<string> =>
  until(
    `"${start}" is suggested`,
    async () => new RegExp(`samsa ${start}[^"\\n]* --dir .*`).exec((await run(`${line} ${here}`)).text)?.[0],
    120_000,
  )

t.test('advice about a cluster whose path contains a space', async (t) => {
  await mkdir(join(cwd, folder, 'below'), { recursive: true })
  t.teardown(() => run(`down --wipe --grace 1 ${dir}`))
  await output(`up --nodes 3 --port 0 --advertise 127.0.0.1 ${here}`)
  await output(`topic create kept --partitions 3 --replication-factor 2 --config min.insync.replicas=1 ${here}`)
  for (const partition of [0, 1, 2]) await output(`produce kept --partition ${partition} ${here}`, 'x\n')

  for (const name of ['monday', 'monday-2']) await output(`save ${name} ${dir}`)
  await follow((await run(`save monday ${dir}`)).text, 'save --delete')
  t.strictSame(
    (await readdir(join(cwd, '.samsa', 'saved'))).filter((name) => !name.startsWith('.')),
    ['monday-2'],
  )

  // Node 3 is then the only in-sync replica of the partition that it shares with node 2.
  await output(`chaos stop 2 ${dir}`)
  await until(
    'node 2 has left the ISR',
    async () => !/"isr":\[[\d,]*2/.test(await output(`topic describe kept --json ${here}`)),
    120_000,
  )
  for (const fault of ['kill 3', 'start 2']) await output(`chaos ${fault} ${dir}`)
  await follow(await suggestion('explain kept', 'leader elect'), 'leader elect --unclean', patient)
  await follow(await suggestion('cluster rebalance', 'cluster decommission'), 'cluster decommission', patient)
  t.equal(await output(`consume kept --exit-at-end ${here}`), 'x\n'.repeat(3))

  const notes = join(cwd, folder, '.samsa', 'notes.txt')
  await writeFile(notes, 'kept')
  const messages = [
    await run(`down --grace 1 ${dir}`),
    await run(`up --nodes 1 ${dir}`),
    await run(`up --from monday-2 ${dir}`),
  ]
  for (const { text } of messages) {
    const preview = await output(`${/samsa (down --wipe[^"]*)/.exec(text)?.[1]} --dry-run`)
    t.equal(preview, `Would delete all data in ${join(cwd, folder, '.samsa')}.\n`)
  }
  const below = { folder: `${folder}/below` }
  await run(`${/samsa (down --wipe[^"]*)/.exec((await run('down --wipe', below)).text)?.[1]}`, below)
  t.strictSame(
    [await readdir(join(cwd, folder, '.samsa')), existsSync(join(cwd, '.samsa', 'saved', 'monday-2'))],
    [['notes.txt'], true],
  )
})
