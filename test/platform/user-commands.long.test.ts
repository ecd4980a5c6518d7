/** Tests that no command of a user outlives Samsa, on every path on which Samsa starts one. */
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { findProgram } from '../../lib/platform/process-trees.ts'
import { isRunning, runChild, startChild } from '../support/children.ts'
import { program, removeClusterFolder, samsa, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

t.setTimeout(900_000)

const cwd = await temporaryFolder()
t.teardown(() => removeClusterFolder(cwd))
const dir = join(cwd, 'c')
const env = { ...process.env, SAMSA_BOOTSTRAP: '', SAMSA_DIR: '', SHELL: '/bin/sh', TMPDIR: cwd }
await samsa(['up', '--nodes', '1', '--port', '0', '--dir', dir])
await samsa(['topic', 'create', 'a', 'b', '--dir', dir])

// The command and its child ignore every request to end. The folder in their arguments lets the test remove them.
const stubborn = `sh stubborn.sh ${cwd}`
await writeFile(
  join(cwd, 'stubborn.sh'),
  `trap '' TERM HUP\nsh -c 'while :; do sleep 1; done' "$1" &\necho $PPID $$ $! >>pids\nwait\n`,
)
// Only the workers of a stream program have a channel to their supervisor. They never return to their event loop.
await writeFile(
  join(cwd, 'stuck.mjs'),
  `import { execSync } from 'node:child_process'
import { json, program } from '${pathToFileURL(resolve('dist/tools/streams/index.js'))}'
if (process.connected) execSync('exec ${stubborn}', { stdio: 'ignore' })
const copy = program('copy')
copy.stream('a', json()).to('b', json())
export default copy`,
)
await writeFile(join(cwd, 'samsa'), `echo $$ >samsa.pid\nexec "${process.execPath}" "${program}" "$@"\n`)

const onTerminal = (line: string): string => `script -qec 'trap "" HUP; ${line}; read line' /dev/null`
const withoutTerminal = (process.platform !== 'linux' || findProgram('script') === undefined) && 'needs util-linux'

const paths: readonly { readonly name: string; readonly line: string; readonly commands?: number }[] = [
  { name: 'exec', line: `sh samsa exec -- ${stubborn}` },
  { name: 'exec on a terminal', line: onTerminal(`sh samsa exec -- ${stubborn}`) },
  { name: 'a scenario', line: `sh samsa chaos run --dir ${dir} --rate 10 --partitions 1 -- ${stubborn}` },
  { name: 'an application', line: `sh samsa chaos app --nodes 1 --in a --out b -- ${stubborn}` },
  { name: 'an application with --dir', line: `sh samsa chaos app --dir ${dir} --in a --out b -- ${stubborn}` },
  { name: '--reset', line: `sh samsa chaos app --nodes 1 --in a --state true --reset '${stubborn}' -- true` },
  { name: 'a stream program', line: `sh samsa stream run ${cwd}/stuck.mjs --dir ${dir} --processes 2`, commands: 2 },
]

const numbersIn = async (name: string): Promise<number[]> =>
  ((await readFile(join(cwd, name), 'utf8').catch(() => '')).match(/\d+/g) ?? []).map(Number)

for (const { name, line, commands = 1 } of paths)
  t.test(`SIGKILL of Samsa ends ${name}`, { skip: name.endsWith('terminal') && withoutTerminal }, async (t) => {
    await rm(join(cwd, 'pids'), { force: true })
    const child = await startChild('sh', ['-c', `exec ${line}`], { cwd, env })
    t.teardown(() => child.process.kill('SIGKILL'))
    await until('the command runs', async () => child.ending() ?? (await numbersIn('pids')).length === 3 * commands)
    const pids = await numbersIn('pids')
    t.teardown(() => pids.filter(isRunning).forEach((pid) => process.kill(pid, 'SIGKILL')))
    t.strictSame(pids.map(isRunning), Array(3 * commands).fill(true), child.stderr())
    process.kill((await numbersIn('samsa.pid'))[0], 'SIGKILL')
    await until('the command and its child have ended', () => !pids.some(isRunning))
    const { nodes } = JSON.parse(await readFile(join(dir, 'cluster.json'), 'utf8'))
    t.strictSame([isRunning(nodes[0].pid), existsSync(nodes[0].dataDir)], [true, true], "the user's cluster is intact")
  })

t.test('exec does not cut off a filter that outlasts its command', async (t) => {
  const filter = 'echo result | { until [ -e ended ]; do sleep 0.1; done; cat; } &'
  const script = `sh samsa exec -- sh -c '${filter}'; echo "exit $?"; touch ended`
  t.equal((await runChild('sh', ['-c', script], { cwd, env })).stdout, 'exit 0\nresult\n')
})

t.test('a signal to the process group of a stream program reaches its workers', async (t) => {
  await rm(join(cwd, 'pids'), { force: true })
  const words = [program, 'stream', 'run', `${cwd}/stuck.mjs`, '--dir', dir, '--processes', '2']
  const child = await startChild(process.execPath, words, { cwd, env, detached: true })
  t.teardown(() => void process.kill(-child.pid, 'SIGKILL'))
  await until('the workers run', async () => (await numbersIn('pids')).length === 6)
  const [worker] = await numbersIn('pids')
  t.equal(Number((await runChild('ps', ['-o', 'pgid=', '-p', String(worker)])).stdout), child.pid)
})

t.test('the command of exec can open its terminal', { skip: withoutTerminal }, async (t) => {
  const line = `sh samsa exec -- sh -c 'echo hello >/dev/tty'`
  const { code, stdout } = await runChild('script', ['-qec', line, '/dev/null'], { cwd, env })
  t.strictSame({ code, stdout }, { code: 0, stdout: 'hello\r\n' })
})
