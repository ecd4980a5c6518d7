/** Tests what `samsa up` reports about a node that exits, or cannot be found, during startup. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { withoutSignals } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

/** Starts a cluster of one node, which runs `code` before it loads Samsa. */
async function upWith(t: Test, code: string) {
  const folder = await temporaryFolder()
  const [dir, preload] = [join(folder, 'c'), join(folder, 'preload.cjs')]
  t.teardown(async () => {
    await runCommand(['down', '--wipe', '--grace', '1', '--dir', dir])
    await removeFolder(folder)
  })
  await writeFile(preload, `if (process.argv.includes('--background')) { ${code} }`)
  const env = { SAMSA_NODE_OPTIONS: `--require ${JSON.stringify(preload)}` }
  const up = await runCommand(['up', '--nodes', '1', '--port', '0', '--json', '--dir', dir], { env })
  return { result: { code: up.code, stderr: up.stderr }, log: join(dir, 'node-1.log') }
}

t.test('up names the signal that killed a node without any output', { skip: withoutSignals }, async (t) => {
  const { result, log } = await upWith(t, "process.kill(process.pid, 'SIGKILL')")
  t.strictSame(result, {
    code: 1,
    stderr: `samsa: node 1 crashed during startup (signal SIGKILL).\n  It wrote nothing to its log, ${log}.\n`,
  })
})

t.test('up shows the exit code and the last output of a node', async (t) => {
  const { result, log } = await upWith(t, "console.log('last words'); process.exit(7)")
  t.strictSame(result, {
    code: 1,
    stderr: `samsa: node 1 crashed during startup (exit code 7).\n  last words\n  Its log is ${log}.\n`,
  })
})

t.test('up keeps waiting for a running node that the process table does not show for a while', async (t) => {
  // On Linux, a node is recognized by its working directory. The pause outlasts the wait for an exit.
  const hide = `
    const dir = process.cwd()
    process.chdir('..')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000)
    process.chdir(dir)`
  t.strictSame((await upWith(t, hide)).result, { code: 0, stderr: '' })
})
