/** Runs docs/test/scenarios.md, and tests the selectors and repairs that scenarios use. */
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch, between } from '../../../support/assertions.ts'
import { runChild, startChild } from '../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

t.setTimeout(900_000)

const page = await readFile('docs/test/scenarios.md', 'utf8')
const cwd = await temporaryFolder()
const env = { ...process.env, SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(cwd, 'c'), PATH: `${cwd}:${process.env.PATH}` }
const shell = (line: string) => runChild('sh', ['-c', line], { cwd, env })
const json = async (line: string) => JSON.parse((await shell(`samsa ${line} --json`)).stdout)
const changedBy = async (line: string) =>
  (await json(`chaos ${line}`)).nodes.flatMap(({ id, changed }) => (changed ? id : []))

await writeFile(join(cwd, 'samsa'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 })
for (const [, name, script] of page.matchAll(/^```sh\n# (\S+)\n([^`]*)/gm)) await writeFile(join(cwd, name), script)
t.teardown(async () => {
  await shell('samsa down --wipe --grace 2')
  await removeFolder(cwd)
})
const { nodes } = await json('up --port 0')

t.test('a plain kill is observed and undone, a failing script fails, and weaker topics are named', async (t) => {
  await shell('samsa topic create single --replication-factor 1')
  const { code, stdout } = await shell(
    `samsa chaos run --rate 50 --json -- sh -c 'echo text; kill -9 ${nodes[2].pid}; sleep 1; exit 7'`,
  )
  t.equal(code, 1)
  assertMatch(t, JSON.parse(stdout), {
    anomalyCount: 0,
    crashes: 0,
    recovered: true,
    scenarioFailure: '"sh" exited with 7',
    faults: [{ kind: 'down', nodes: [3] }],
    settings: { acks: 'all', replicationFactor: 3, minInsyncReplicas: 2, uncleanElections: false },
    warnings: [/^Topic "single" has weaker settings than this run tested: 1 replica,/],
  })
  assertMatch(t, await shell('samsa chaos run --faults kill -- true'), { code: 2, stderr: /--faults/ })
})

t.test('the scenario of the README has its verdict', async (t) => {
  const [, command, settings] = /^\$ (samsa chaos run .*)[^`]*^(Tested: .*)/m.exec(await readFile('README.md', 'utf8'))
  assertMatch(t, await shell(command), {
    code: 0,
    stdout: new RegExp(
      `^0 anomalies in .* 1 fault, .*\nCluster: local, 3 nodes\n${settings}$[^]*^PASSED  1 of 1 fault had an effect: \\d+ leader changes?, [1-9]`,
      'm',
    ),
  })
})

t.test('the scenarios of the manual have their verdicts', async (t) => {
  const commands = page.match(/^samsa chaos run .*/gm)
  t.equal(commands.length, 4)
  for (const command of commands) {
    const expected = command.endsWith('# passes')
      ? { code: 0, stdout: /^0 anomalies in .* [1-9]\d* faults?,/m }
      : { code: 1, stdout: /^FAILED {2}Worst anomaly: lost, /m }
    const result = await shell(command)
    if (result.code !== expected.code) t.comment(result.stderr + result.stdout)
    assertMatch(t, result, expected, command)
  }
})

t.test('the workload "engine" checks offsets and admin calls, and so does a check of its history', async (t) => {
  const verdict = await json('chaos run --workload engine --rate 100 --recovery 120 --faults kill --seconds 3 --seed 1')
  const { offsetCommits, adminCalls, history } = verdict
  assertMatch(t, verdict, { passed: true, offsetCommits: between(1, Infinity), adminCalls: between(1, Infinity) })
  t.strictSame(verdict.adminResources, ['config', 'topic', 'user'], 'the cluster has no authorizer')
  assertMatch(t, await json(`chaos check ${history}`), { passed: true, offsetCommits, adminCalls })
})

t.test('a failed run saves a script, which shrinks to the fault that loses records', async (t) => {
  const { worst, script } = await json(
    'chaos run --acks 1 --partitions 3 --rate 200 --faults isolate --hold 6s --seconds 8 --seed 4',
  )
  assertMatch(t, worst, { kind: 'lost', fault: 1 })
  await appendFile(script.path, 'samsa chaos skew 1 +1s --for 1s\n')
  assertMatch(t, await json(`${script.shrink.replace('samsa ', '')} --runs 1`), {
    originalFaults: 2,
    faults: [/^samsa chaos isolate "leader:.* --for 6000ms/],
    runs: 1,
    failures: 1,
    isComplete: true,
  })
})

t.test('a scenario without a fault is inconclusive, unless it is a deliberate baseline', async (t) => {
  const { code, stdout } = await shell('samsa chaos run --rate 50 -- true')
  const [, history, baseline] =
    /^History: (.*)[^]*\nINCONCLUSIVE {2}No fault was observed.\n.* baseline: (.*)\n$/m.exec(stdout)
  t.strictSame({ code, checked: (await shell(`samsa chaos check ${history}`)).code }, { code: 1, checked: 1 })
  assertMatch(t, await shell(baseline), { code: 0, stdout: /\nPASSED {2}No fault was observed.\n$/ })
})

t.test('a scenario may lower the replication factor, and delete a data directory', async (t) => {
  const lines = [
    `rm -r "$SAMSA_DIR/node-3"; until grep -q "node failed: its data" "$SAMSA_DIR/node-3.log"; do sleep 0.2; done; sleep 1`,
    'samsa chaos start 3',
    'samsa reassign execute --topics "$SAMSA_CHAOS_TOPIC" --replication-factor 2 --wait',
  ]
  await shell('samsa topic delete single --yes')
  await writeFile(join(cwd, 'lower.sh'), lines.join('\n'))
  const { stdout } = await shell('samsa chaos run --rate 50 --partitions 1 --json -- sh -e lower.sh')
  assertMatch(t, JSON.parse(stdout), {
    result: 'passed',
    crashes: 0,
    warnings: [/^The replication factor changed from 3 to 2/, /^Node 3 exited after a disk fault: its data directory/],
  })
})

t.test(
  "shrinking uses the script's interpreter, keeps the fault of a crash, and shows the script's error",
  async (t) => {
    const abort = `pids=($(samsa status --json | grep -o '"pid": *[0-9]*' | tr -dc '0-9\\n')); kill -ABRT "\${pids[1]}"; sleep 1`
    const lines = [
      '#!/usr/bin/env bash',
      'set -eo pipefail',
      'ulimit -c 0',
      'samsa chaos skew 1 +1s',
      `samsa chaos skew 2 +1s; ${abort}`,
    ]
    await writeFile(join(cwd, 'abort.sh'), lines.join('\n'))
    assertMatch(t, await json('chaos shrink abort.sh --rate 50 --runs 1'), {
      faults: [lines[4]],
      failures: 1,
      repeat: /-- \/usr\/bin\/env bash abort.min.sh$/,
    })
    await writeFile(join(cwd, 'typo.sh'), 'samsa chaos kill 7')
    assertMatch(t, await shell('samsa chaos shrink typo.sh --rate 50'), {
      code: 1,
      stderr:
        /was not reproduced.\n {2}The scenario failed: .*\n {2}samsa: .*node 7[^]*\n {2}Check that this command fails/,
    })
  },
)

t.test('a repair by role reaches the node that has received the fault', async (t) => {
  await shell('samsa topic create orders --partitions 1')
  for (const [fault, repair, role] of [
    ['kill', 'start', 'leader:orders/0'],
    ['kill', 'start', 'coordinator:billing'],
    ['pause', 'resume', 'controller'],
  ]) {
    const [id] = await changedBy(`${fault} ${role}`)
    t.strictSame(await changedBy(`${repair} ${role}`), [id], role)
  }
})

t.test('"heal --all" undoes every kind of fault, and an interrupted --for undoes its own', async (t) => {
  await shell('samsa chaos slow 1 2 --delay 10ms; samsa chaos pause 2; samsa chaos kill 3')
  t.strictSame(await changedBy('heal --all'), [2, 1, 2, 3])
  const child = await startChild(join(cwd, 'samsa'), ['chaos', 'pause', '2', '--for', '1h'], { cwd, env })
  await until('the node is paused', () => child.stdout().includes('Node 2'))
  child.process.kill('SIGINT')
  assertMatch(t, await child.ended, { code: 130 })
  t.strictSame(await changedBy('heal --all'), [])
})
