/** Tests `samsa exec` with real commands: what is passed to them, and what is cleaned up. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import type { ClusterState } from '../../../../lib/tools/local-cluster/cluster-state.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { type Child, isRunning, startChild } from '../../../support/children.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

/** Starts `samsa exec`, with a shell function `samsa` for its script. */
function startExec(options: readonly string[], script: string, ...args: readonly string[]): Promise<Child> {
  const define = 'samsa() { "$NODE" "$PROGRAM" "$@"; }'
  const words = [program, 'exec', ...options, 'sh', '-c', `${define}\n${script}`, 'sh', ...args]
  const env = { ...process.env, TMPDIR: folder, NO_COLOR: '1', NODE: process.execPath, PROGRAM: program }
  return startChild(process.execPath, words, { env })
}

const lineOf = (child: Child) =>
  until(
    `the command prints a line\n${child.stderr()}`,
    () => (child.ending() !== undefined ? child.stderr() : /^.*(?=\n)/.exec(child.stdout())?.[0]),
    60_000,
  )

t.test(
  'passes arguments, streams, address and exit code through, and keeps the logs if the command fails',
  async (t) => {
    const child = await startExec(
      ['--env', 'KAFKA_URL'],
      'cat; echo "$KAFKA_BROKERS $KAFKA_URL $1"; samsa topic create t; exit 7',
      '-V',
    )
    child.process.stdin?.end('hello\n')
    t.strictSame(await child.ended, { code: 7, signal: null }, child.stderr())
    assertMatch(t, child.stdout(), /^hello\n(127\.0\.0\.1:\d+) \1 -V\nCreated topic "?t"?.*\n$/)
    const [name = '', ...others] = await readdir(folder)
    t.strictSame(others, [])
    const dir = join(folder, name)
    t.equal(child.stderr(), `samsa: the logs of the nodes are kept in ${dir}: "samsa logs --dir ${dir}" prints them.\n`)
    t.strictSame((await readdir(dir)).sort(), ['cluster.json', 'node-1.log'])
    assertMatch(t, (await samsa(['logs', '--dir', dir])).stdout, /node is ready/)
    await removeFolder(dir)
  },
)

t.test('forwards signals to the command, with two instances running concurrently', async (t) => {
  const [trapping, other] = await Promise.all([
    startExec([], 'trap "echo trapped; exit 3" TERM; echo "$KAFKA_BROKERS"; while :; do sleep 0.05; done'),
    // A shell acts on SIGINT only after its current command, which may have started too late to receive the signal.
    startExec(['--'], 'echo "$KAFKA_BROKERS"; while :; do sleep 0.05; done'),
  ])
  t.not(await lineOf(trapping), await lineOf(other))
  trapping.process.kill('SIGTERM')
  other.process.kill('SIGINT')
  t.strictSame(await trapping.ended, { code: 3, signal: null })
  assertMatch(t, trapping.stdout(), /\ntrapped\n$/)
  t.strictSame(await other.ended, { code: null, signal: 'SIGINT' })
  t.strictSame([other.stderr(), await readdir(folder)], ['', []])
})

t.test('retries startup if another process takes a port before the node binds it', async (t) => {
  const child = await startExec([], 'echo "$KAFKA_BROKERS"')
  const planned = await until('the ports are chosen', async () => {
    const [name = ''] = await readdir(folder)
    const text = await readFile(join(folder, name, 'cluster.json'), 'utf8').catch(() => '')
    return text === '' ? undefined : (JSON.parse(text) as ClusterState)
  })
  const other = createServer((socket) => socket.destroy())
  t.teardown(() => other.close())
  await new Promise<void>((resolve, reject) => {
    other.once('error', reject).listen(planned.nodes[0]?.port ?? 0, '127.0.0.1', resolve)
  })
  t.strictSame(await child.ended, { code: 0, signal: null }, child.stderr())
  assertMatch(t, child.stdout(), /^127\.0\.0\.1:\d+\n$/)
  t.not(child.stdout(), `${planned.bootstrap}\n`)
})

t.test('cleans up paused nodes and child processes after it is killed with SIGKILL', async (t) => {
  const child = await startExec([], 'samsa chaos pause 1 >&2; sleep 1000 & echo "$$ $! $SAMSA_DIR"; wait')
  const [shell, sleep, dir = ''] = (await lineOf(child)).split(' ')
  const state = JSON.parse(await readFile(join(dir, 'cluster.json'), 'utf8')) as ClusterState
  const pids = [Number(shell), Number(sleep), ...state.nodes.map(({ pid }) => pid ?? 0)]
  t.strictSame(pids.map(isRunning), [true, true, true])
  child.process.kill('SIGKILL')
  await until('all processes have ended', () => !pids.some(isRunning))
  await until('the folder is gone', async () => (await readdir(folder)).length === 0)
})

t.test('a command can kill the leader of a topic that --topics created', async (t) => {
  const elsewhere = await temporaryFolder()
  t.teardown(() => removeFolder(elsewhere))
  const topics = join(elsewhere, 'topics.yaml')
  await writeFile(topics, 'topics: { t: { replicas: 3 } }\n')
  const child = await startExec(
    ['--nodes', '3', '--topics', topics],
    `set -e
echo one | samsa produce t >&2
samsa chaos kill leader:t/0 >&2
echo two | samsa produce t >&2
samsa consume t --from beginning --exit-at-end`,
  )
  assertMatch(t, await child.ended, { code: 0 }, child.stderr())
  t.equal(child.stdout(), 'one\ntwo\n')
  t.strictSame(await readdir(folder), [])
})

t.test('--secure gives the command the credentials of the user "app", and rejects clients without any', async (t) => {
  const elsewhere = await temporaryFolder()
  t.teardown(() => removeFolder(elsewhere))
  const topics = join(elsewhere, 'topics.yaml')
  await writeFile(topics, 'topics: { t: { partitions: 1 } }\n')
  const child = await startExec(
    ['--secure', '--topics', topics],
    `set -e
echo "$KAFKA_SASL_USERNAME" | samsa produce t --command-config "$KAFKA_CLIENT_PROPERTIES" >&2
samsa consume t --from beginning --exit-at-end
unset SAMSA_COMMAND_CONFIG SAMSA_DIR
samsa topic list --timeout 1 || echo rejected`,
  )
  assertMatch(t, await child.ended, { code: 0 }, child.stderr())
  t.equal(child.stdout(), 'app\nrejected\n')
})
