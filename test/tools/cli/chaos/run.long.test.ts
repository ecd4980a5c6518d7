/** Tests `samsa chaos run` on three nodes: its verdict, rechecking its history, and interruption. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

interface VerdictShape {
  readonly passed: boolean
  readonly history: string
  readonly repeat: string
  readonly anomalies: readonly { readonly kind: string; readonly lines: readonly number[] }[]
  readonly faults: readonly { readonly kind: string }[]
}

const shortVerdict =
  /^[^{]*\nFAILED {2}Worst anomaly: misplaced, before any fault.\n {2}partition .*\nDetails: .* --verbose\n$/

t.test('a run with kill, pause and stop faults passes, and "chaos check" gives the same verdict', async (t) => {
  const folder = await temporaryFolder()
  const dir = join(folder, 'c')
  const run = (command: string) =>
    runCommand([...command.split(' '), ...(command.startsWith('chaos check') ? [] : ['--dir', dir])], {
      env: { SAMSA_BOOTSTRAP: '' },
    })
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  const up = await run('up --port 0 --json')
  t.equal(up.code, 0, up.stderr)

  const ran = await run(
    'chaos run --seconds 12 --seed 3 --faults kill,pause,stop,slow --rate 600 --partitions 3 --json',
  )
  if (ran.code !== 0) t.comment(`${ran.stdout}\n${ran.stderr}\n${(await run('logs -n 40')).stdout}`)
  t.equal(ran.code, 0, 'green')
  const verdict = JSON.parse(ran.stdout) as VerdictShape
  assertMatch(t, verdict, {
    passed: true,
    result: 'passed',
    seed: 3,
    seconds: 12,
    anomalyCount: 0,
    anomalies: [],
    recovered: true,
    missedFaults: 0,
    crashes: 0,
    interrupted: false,
  })
  assertMatch(
    t,
    verdict.repeat,
    /^samsa chaos run --seed 3 --seconds 12 --faults kill,pause,stop,slow --partitions 3 --rate 600 --dir /,
  )
  const [first] = (JSON.parse(up.stdout) as { readonly nodes: readonly { readonly httpPort: number }[] }).nodes
  const shown = await fetch(`http://127.0.0.1:${first?.httpPort}/api/cluster`)
  assertMatch(t, await shown.json(), { chaosRun: { text: /seed 3 passed: 0 anomalies/, tone: 'good' } })
  t.ok(verdict.faults.length > 0, `faults were made: ${verdict.faults.map(({ kind }) => kind).join(', ')}`)
  assertExcludes(t, (await run('topic list -q')).stdout, /chaos-3-/, 'its topic is deleted')

  const checked = await run(`chaos check ${verdict.history} --json`)
  const { passed, anomalies } = JSON.parse(checked.stdout) as VerdictShape
  t.strictSame({ code: checked.code, passed, anomalies }, { code: 0, passed: true, anomalies: [] })

  const spoiled = join(folder, 'spoiled.jsonl')
  const lines = (await readFile(verdict.history, 'utf8')).split('\n')
  const acked = lines.findIndex((line) => line.startsWith('{"e":"acked"'))
  await writeFile(
    spoiled,
    lines
      .map((line, index) =>
        index === acked ? line.replace(/"offset":(\d+)/, (_, offset) => `"offset":${Number(offset) + 1}`) : line,
      )
      .join('\n'),
  )
  assertMatch(t, await run(`chaos check ${spoiled}`), { code: 1, stdout: shortVerdict })
  const red = await run(`chaos check ${spoiled} --verbose`)
  t.equal(red.code, 1)
  assertMatch(
    t,
    red.stdout,
    new RegExp(`misplaced[^]*was acknowledged at offset [^]* > ${acked + 1}: \\{"e":"acked"[^]*1 anomaly in `),
  )
  await writeFile(spoiled, 'not a history\n')
  assertMatch(t, await run(`chaos check ${spoiled}`), {
    code: 1,
    stderr: /is not the history of a chaos run: line 1 is invalid/,
  })

  assertMatch(t, await run(`chaos check ${join(folder, 'nothing')}`), { code: 5, stderr: /does not exist/ })
  assertMatch(t, await run('chaos run --seconds 1'), { code: 2, stderr: /1 s is too short to inject a fault/ })
  assertMatch(t, await run('chaos run --faults kill,storm'), { code: 2, stderr: /"storm" is not a kind of fault/ })
  assertMatch(t, await run('chaos kill 2'), { code: 0 })
  assertMatch(t, await run('chaos run --seconds 5'), {
    code: 6,
    stderr: /needs all nodes to be running[^]*chaos start 2/,
  })
  assertMatch(t, await run('chaos run --faults kil'), { code: 2 }, 'invalid arguments are reported first')
  assertMatch(t, await run('chaos start 2'), { code: 0 })

  const words = [
    program,
    'chaos',
    'run',
    '--workload',
    'transactions',
    '--seconds',
    '60',
    '--seed',
    '4',
    '--faults',
    'kill,pause',
    '--rate',
    '300',
    '--partitions',
    '2',
    '--dir',
    dir,
  ]
  const child = await startChild(process.execPath, words, { env: { ...process.env, SAMSA_BOOTSTRAP: '' } })
  await until('a fault is active', () => /s {2}(kill|pause) node \d/.test(child.stderr()))
  assertMatch(t, await run('chaos run'), { code: 6, stderr: /another chaos run \(pid \d+\) is in progress/ })
  child.process.kill('SIGINT')
  assertMatch(t, await child.ended, { code: 130 })
  assertMatch(
    t,
    child.stdout(),
    /0 anomalies in [\d,]+ records[^]* transactions?: [\d,]+ committed[^]*Interrupted before the last fault/,
    'a partial verdict is printed',
  )
  const states = await until('no node is late with its response', async () => {
    const found = JSON.parse((await run('status --json')).stdout).nodes.map(({ state }) => state)
    return !found.includes('unresponsive') && found
  })
  t.strictSame(states, ['running', 'running', 'running'], 'all faults are healed')
})
