/** Tests that commands are found, and are killed together with the processes that they start. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import t from 'tap'
import {
  findProgram,
  signalTree,
  spawnCleanup,
  spawnCommand,
  unpassableArgument,
} from '../../lib/platform/process-trees.ts'
import { isRunning } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

/** Starts a command whose child would outlive it. On Windows, only a detached child of Node.js does that. */
async function startTree(folder: string) {
  const script = `
    const options = { stdio: 'ignore', detached: process.platform === 'win32' }
    const words = ['-e', 'setTimeout(() => {}, 120_000)', process.argv[1]]
    console.log(String(require('child_process').spawn(process.execPath, words, options).pid))`
  const command = spawnCommand([process.execPath, '-e', script, folder], { stdio: 'pipe', detached: true })
  const [output] = await once(command.stdout ?? command, 'data')
  return { command, childPid: Number(output) }
}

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
  const { command, childPid } = await startTree(folder)
  t.ok(isRunning(childPid))
  signalTree(command, 'SIGKILL')
  await until('the child has exited', () => !isRunning(childPid))
})

t.test('the cleanup kills the child of a command that has already died, and deletes the folder', async (t) => {
  const folder = await temporaryFolder()
  const cleanup = spawnCleanup(folder, [process.execPath, '-e', ''])
  const { command, childPid } = await startTree(folder)
  cleanup.stdin?.write(`-${command.pid}\n`)
  command.kill('SIGKILL')
  await once(command, 'exit')
  t.ok(isRunning(childPid))
  cleanup.stdin?.end()
  await once(cleanup, 'exit')
  t.notOk(existsSync(folder))
  await until('the child has exited', () => !isRunning(childPid))
})
