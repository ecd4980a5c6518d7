/** Tests how `samsa chaos app` stops an application that a start script runs. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { CommandProcesses } from '../../../lib/tools/local-chaos/application-processes.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

/** Starts a program through a shell that does not wait for it after SIGTERM, stops it, and returns its output. */
async function stopThroughScript(name: string, onSigterm: string) {
  const [file, output] = [join(folder, `${name}.cjs`), join(folder, `${name}.out`)]
  await writeFile(file, `process.on('SIGTERM', () => { ${onSigterm} }); setInterval(() => {}, 1000); console.log('up')`)
  await writeFile(output, '')
  const command = ['sh', '-c', `"${process.execPath}" "${file}" >"${output}" 2>&1; echo finished`]
  const processes = new CommandProcesses(1, command, process.env, join(folder, `${name}.log`))
  await processes.start(1)
  await until('the application has started', async () => (await readFile(output, 'utf8')) === 'up\n')
  await processes.close()
  return { output: await readFile(output, 'utf8'), hung: processes.hung }
}

t.test('a graceful stop waits for the application after its start script has exited', async (t) => {
  const stopped = await stopThroughScript('slow', `setTimeout(() => { console.log('closed'); process.exit() }, 300)`)
  t.strictSame(stopped, { output: 'up\nclosed\n', hung: 0 })
})

t.test('an application that ignores SIGTERM is killed after the grace period', async (t) => {
  t.strictSame(await stopThroughScript('deaf', ''), { output: 'up\n', hung: 1 })
})
