/** Tests `samsa up --foreground`, including the manual's recipe for three terminals. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { commandsWith } from '../../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { pageSection } from '../../../support/pages.ts'
import { until, within } from '../../../support/waiting.ts'
import { writeFile } from 'node:fs/promises'

const cwd = await temporaryFolder()
const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
const { run, output } = commandsWith(() => ({ cwd, env }))
t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(cwd)))

const open = (line: string, more = {}) =>
  startChild(process.execPath, [program, ...line.split(' '), '--timeout=120'], {
    cwd,
    env: { ...process.env, ...env, ...more },
  })
const shows = (terminal, text: string) => until(text, () => terminal.stderr().includes(text), 120_000)
const nodes = async () => JSON.parse((await run('status --json')).stdout).nodes
const stopped = async () => (await nodes()).flatMap(({ id, state }) => (state === 'stopped' ? id : []))
const codeOf = async (terminal) => (await within('the end of the command', terminal.ended)).code

t.test('three terminals form one cluster, whose nodes can be killed and stopped separately', async (t) => {
  const terminals = []
  for (const line of pageSection('docs/operate/clusters.md', '### Run nodes in terminals').match(/up .*--only \d/g)) {
    terminals.push(await open(`${line} --json${terminals.length === 0 ? ' --port 0' : ''}`))
    await shows(terminals.at(-1), 'Press Ctrl-C')
  }
  await output('wait healthy --timeout 2m')
  await output('chaos kill 2')
  await shows(terminals[1], 'Node 2 has exited.')
  const { length } = terminals[1].stdout()
  await output('chaos start 2 --timeout 2m')
  await until('the log of the new process', () => terminals[1].stdout().length > length)
  terminals[2].process.kill('SIGINT')
  t.strictSame({ code: await codeOf(terminals[2]), stopped: await stopped() }, { code: 0, stopped: [3] })
  await output('down')
  t.strictSame(await Promise.all(terminals.map(codeOf)), [0, 0, 0])
})

t.test('on request, the whole log is shown, and each line of JSON names its node', async (t) => {
  const terminal = await open('up --foreground --logs')
  await until('a line of the log', () => / node 2 info +node is ready/.test(terminal.stdout()), 120_000)
  const lines = (await output('logs --json -n 1000')).trimEnd().split('\n')
  t.strictSame([...new Set(lines.map((line) => JSON.parse(line).node))].sort(), [1, 2, 3])
  terminal.process.kill('SIGINT')
  t.equal(await codeOf(terminal), 0)
})

t.test('events are shown instead of the log, and Ctrl-C stops all nodes', async (t) => {
  const terminal = await open('up --foreground')
  await shows(terminal, 'Press Ctrl-C')
  await output('topic create orders')
  await until('the event', () => terminal.stdout().includes('Topic orders was created'), 120_000)
  assertExcludes(t, terminal.stdout(), / node \d info |for epoch 1:/)
  terminal.process.kill('SIGINT')
  t.strictSame({ code: await codeOf(terminal), stopped: await stopped() }, { code: 0, stopped: [1, 2, 3] })
})

t.test('neither a failure nor the end of its cluster stops the nodes of another command', async (t) => {
  await output('up --timeout 2m')
  await writeFile(join(cwd, 'rejected.yaml'), 'topics: { t: { config: { min.cleanable.dirty.ratio: 50 } } }')
  t.strictSame([await codeOf(await open('up --foreground --topics rejected.yaml')), await stopped()], [1, []])
  const terminal = await open('up --foreground')
  await shows(terminal, 'Press Ctrl-C')
  terminal.process.kill('SIGSTOP')
  await output('down --wipe --grace 1')
  await output('up --port 0 --timeout 2m')
  terminal.process.kill('SIGCONT')
  t.strictSame([await codeOf(terminal), await stopped()], [0, []])
  await output('down')
})

t.test('a node that cannot start ends the command', async (t) => {
  t.equal(await codeOf(await open('up --foreground --only 9')), 5)
  const server = createServer().listen((await nodes())[0].port, '127.0.0.1')
  t.teardown(() => void server.close())
  await once(server, 'listening')
  const terminal = await open('up --foreground --only 1')
  assertMatch(t, { code: await codeOf(terminal), stderr: terminal.stderr() }, { code: 6, stderr: /in use/ })
  await once(server.close(), 'close')
  await writeFile(join(cwd, '.samsa/node-1/samsa-format'), '99\n')
  t.equal(await codeOf(await open('up --foreground --only 1')), 1)
  const fixture = pathToFileURL('dist-test/tools/cli/up/slow-exit.fixture.js')
  const slow = await open('up --foreground --only 1', { SAMSA_NODE_OPTIONS: `--import ${fixture.href}` })
  assertMatch(t, { code: await codeOf(slow), stderr: slow.stderr() }, { code: 1, stderr: /node 1: .*format/ })
  t.equal(await codeOf(await open('up --only 1')), 2)
})
