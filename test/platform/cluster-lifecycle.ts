/** Takes a local cluster through every operation that depends on the operating system. It needs no shell. */
import { existsSync } from 'node:fs'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Test } from 'tap'
import { assertExcludes, assertMatch, containing } from '../support/assertions.ts'
import { runChild, stdoutOf } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

const lines = Array.from({ length: 100 }, (_, index) => `order ${String(index).padStart(3, '0')}\n`)

/** Arguments that a shell would change. */
const awkwardArguments = ['two words', 'a&b|c', '(x)', 'say "hi"', 'C:\\folder\\', '$HOME', 'grüße']

/** A test suite that prints its arguments, and whether it has received the address of a cluster. */
const suite = `console.log(JSON.stringify([/^127/.test(process.env.KAFKA_BROKERS), ...process.argv.slice(2)]))`

/** Runs the scenario with `command`, which consists of the program and the arguments that start Samsa. */
export async function testClusterLifecycle(t: Test, [program = '', ...before]: readonly string[]): Promise<void> {
  const folder = await temporaryFolder()
  const project = join(folder, "Jürgen's 日本 project")
  await mkdir(project)
  const env = { ...process.env, NO_COLOR: '1', SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
  const run = (args: readonly string[], input = '') =>
    runChild(program, [...before, ...args], { cwd: project, env, input })
  const samsa = async (words: string, input?: string): Promise<string> =>
    stdoutOf(`samsa ${words}`, await run(words.split(' '), input))
  const json = async (words: string) => JSON.parse(await samsa(`${words} --json`))
  const records = async (): Promise<string[]> => (await samsa('consume orders --exit-at-end')).split(/^/m).sort()
  t.teardown(async () => {
    await run(['down', '--wipe', '--grace', '1'])
    await removeFolder(folder)
  })

  await samsa('up --port 0 --timeout 120')
  await samsa('topic create orders --partitions 3')
  await samsa('produce orders', lines.join(''))
  const { clusters } = await json('ps')
  const own = clusters.filter(({ dir }: { dir: string }) => dir.includes(basename(folder)))
  assertMatch(t, own, [{ dir: containing("Jürgen's 日本 project"), running: 3 }], 'ps lists the cluster')

  await samsa('chaos pause 2')
  await until('the paused node has left the ISR', async () => {
    const { stdout } = await run(['topic', 'describe', 'orders', '--timeout', '5'])
    return stdout.match(/^ +\d +[13] +[\d,]+ +(1,3|3,1) /gm)?.length === 3
  })
  await samsa('save first')
  assertMatch(t, await json('chaos resume 1 2'), { nodes: [{ outcome: 'was not paused' }, { outcome: 'resumed' }] })
  await until('all replicas are in sync', async () => {
    return (await samsa('topic describe orders')).match(/^ +\d +\d +[\d,]+ +\d,\d,\d /gm)?.length === 3
  })

  await samsa('chaos kill all')
  await samsa('chaos start 1 2 --timeout 120')
  t.strictSame(await records(), lines, 'two of three killed nodes serve all records')
  assertExcludes(t, await samsa('explain orders/0'), /may (have|be)( been)? lost/i, 'a kill is not a power loss')

  await samsa('chaos pause 2')
  // Refer to the directory by another path: in another letter case on Windows, and through a symbolic link elsewhere.
  const alias = process.platform === 'win32' ? '.SAMSA' : 'alias'
  if (process.platform !== 'win32') await symlink('.samsa', join(project, alias))
  const stopped = await json(`down --grace 60 --dir ${alias}`)
  const outcomes = ['stopped', 'stopped', 'was not running'].map((outcome) => ({ outcome }))
  assertMatch(t, stopped, { nodes: outcomes }, 'down finds running and paused nodes under another name of their folder')
  assertMatch(t, await readFile(join(project, '.samsa/node-2.log'), 'utf8'), /"msg":"stopped"}\n$/, 'a graceful stop')

  await samsa('up --timeout 120')
  t.strictSame(await records(), lines, 'the records survive a restart')
  await samsa('down --wipe --grace 1')
  t.notOk(existsSync(join(project, '.samsa/node-1')), 'the data is deleted')

  await samsa('up --from first --port 0 --timeout 120')
  t.strictSame(await records(), lines, 'the saved cluster has all records')
  await samsa('chaos kill all')

  await writeFile(join(project, 'suite.cjs'), suite)
  await writeFile(join(project, 'package.json'), '{ "scripts": { "test": "node suite.cjs" } }')
  const tested = await run(['exec', '--timeout', '120', '--', 'npm', 'test', '--silent', '--', ...awkwardArguments])
  // Wine's cmd.exe prints the comment at the top of npm.cmd, so only the last line is compared.
  const lastLine = tested.stdout.trimEnd().split('\n').at(-1)
  t.strictSame([tested.code, lastLine], [0, JSON.stringify([true, ...awkwardArguments])], 'exec runs npm', tested)
}
