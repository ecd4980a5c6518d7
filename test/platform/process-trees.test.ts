/** Tests that commands are found, and are killed together with the processes that they start. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import t from 'tap'
import { findProgram, spawnCleanup, unpassableArgument } from '../../lib/platform/process-trees.ts'
import { startCommand } from '../../lib/platform/user-command.ts'
import { isRunning, startChild } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

const script = `
  const options = { stdio: 'ignore', detached: process.platform === 'win32' }
  const words = ['-e', 'setTimeout(() => {}, 120_000)', process.argv[1]]
  console.log(String(require('child_process').spawn(process.execPath, words, options).pid))`

/** Returns a command whose child would outlive it. On Windows, only a detached child of Node.js does that. */
const treeIn = (folder: string): string[] => [process.execPath, '-e', script, folder]

t.test('a program is found without its extension', async (t) => {
  t.ok(findProgram('npm'))
  t.equal(findProgram('no-such-program'), undefined)
})

t.test('only a batch file on Windows rejects arguments that cmd.exe would change', async (t) => {
  const changed = ['two\nlines', '%PATH%', '{"a":"b&c"}']
  const rejectedBy = (program: string) =>
    ['a&b', '{"a":"b"}', '50% of 10%', ...changed].filter((argument) => unpassableArgument([program, argument]))
  t.strictSame(rejectedBy('npm'), process.platform === 'win32' ? changed : [])
  t.strictSame(rejectedBy(process.execPath), [])
})

t.test('killing a command also kills its child process', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const command = await startCommand(treeIn(folder), { stdio: 'pipe' })
  const childPid = Number((await once(command.child.stdout, 'data'))[0])
  t.ok(isRunning(childPid))
  command.signal('SIGKILL')
  await until('the child has exited', () => !isRunning(childPid))
})

t.test('a command and its child end when their owner is killed', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const owner = await startChild(process.execPath, ['dist-test/platform/command-owner.fixture.js', ...treeIn(folder)])
  await until('both pids are printed', () => owner.stdout() !== '' && owner.stderr() !== '')
  const pids = [owner.stderr(), owner.stdout()].map(Number)
  t.strictSame(pids.map(isRunning), [true, true])
  owner.process.kill('SIGKILL')
  await until('both have exited', () => !pids.some(isRunning))
})

t.test('the cleanup deletes the folder when its input closes', async (t) => {
  const folder = await temporaryFolder()
  const cleanup = spawnCleanup(folder, [process.execPath, '-e', ''])
  cleanup.stdin?.end()
  await once(cleanup, 'exit')
  t.notOk(existsSync(folder))
})
