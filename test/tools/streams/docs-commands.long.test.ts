/**
 * Runs the commands in docs/develop/streams.md and compares their output, apart from times, with the documented output.
 */
import { once } from 'node:events'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { join, resolve } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { type Child, runChild, startChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { promptedSteps } from '../../support/pages.ts'
import { until } from '../../support/waiting.ts'

const plain = (output: string): string =>
  output.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME').replaceAll(/[\d.]+ m?s\b/g, 'TIME')

t.test('runs, inspects and resets a program from the command line', async (t) => {
  const partitions = 2
  const cluster = await createCluster({ topics: { lines: { partitions }, 'word-counts': { partitions } } })
  const state = await temporaryFolder()
  // The folder must be inside the package, so that the program can import samsa/streams.
  const folder = resolve('dist-test/tools/streams/running')
  await mkdir(folder, { recursive: true })
  const running: Child[] = []
  t.teardown(async () => {
    for (const child of running) child.process.kill('SIGKILL')
    await Promise.all([cluster.stop(), removeFolder(state), rm(folder, { recursive: true })])
  })
  await writeFile(join(folder, 'samsa'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 })
  const env = {
    ...process.env,
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    SAMSA_BOOTSTRAP: cluster.bootstrap,
    SAMSA_DIR: state,
  }
  const run = (command: string) => runChild('/bin/sh', ['-c', `(${command}) 2>&1`], { cwd: folder, env })

  const page = (await readFile('docs/develop/streams.md', 'utf8')).replaceAll(/^```ts\n[^]*?^```\n/gm, '')
  const steps = promptedSteps(page)
  t.equal(steps.length, 7, 'all examples are found')
  for (const { command, expected, file } of steps) {
    if (file !== undefined) await writeFile(join(folder, file), expected)
    else if (command.endsWith(' &')) {
      const child = await startChild('/bin/sh', ['-c', `exec ${command.slice(0, -2)}`], { cwd: folder, env })
      running.push(child)
      await until('the program runs', () => child.stderr().includes('\n') || child.ending() !== undefined)
      t.equal(plain(child.stderr()), plain(expected), command)
    } else if (command.startsWith('samsa stream status'))
      // Poll, because results can be consumed before their offsets are committed.
      await until(`${command}\n${expected}`, async () => plain((await run(command)).stdout) === plain(expected))
    else t.equal(plain((await run(command)).stdout), plain(expected), command)
  }

  const [first] = running
  first?.process.kill('SIGTERM')
  t.equal((await first?.ended)?.code, 0, 'the program shuts down gracefully')
  await cluster.advance('15s')
  const reset = await run('samsa stream reset word-count.js --execute --timeout 20 --json')
  assertMatch(t, JSON.parse(reset.stdout.split('\n').at(-2) ?? ''), {
    program: 'word-count',
    executed: true,
    state: join(state, 'streams', 'word-count'),
    topics: ['word-count-word-repartition', 'word-count-word-count-changelog'],
  })
  const again = await startChild('/bin/sh', ['-c', 'exec samsa stream run word-count.js --processes 2'], {
    cwd: folder,
    env,
  })
  running.push(again)
  const counts = await run("samsa consume word-counts -n 12 --format '%k %v\\n'")
  t.equal(counts.stdout.match(/^to 2$/gm)?.length, 2, 'the reset program produces the same results again')
  const processes = (await runChild('ps', ['-A', '-o', 'ppid=,pid=,args='])).stdout.trim().split('\n')
  const pids = processes
    .filter((line) => line.includes(' stream run '))
    .map((line) => line.trim().split(/\s+/).map(Number))
  const child = pids.find(([parent]) => parent === again.pid)?.[1]
  if (child === undefined) throw new Error('the supervisor has no child processes')
  process.kill(child, 'SIGKILL')
  await until('the killed process is restarted', () => /Restarting it\.[^]*Running 2 of 4/.test(again.stderr()))
  again.process.kill('SIGTERM')
  t.equal((await again.ended).code, 0, again.stderr())

  await writeFile(join(folder, 'broken.js'), 'export default 1\n')
  assertMatch(t, await run('samsa stream run broken.js'), { code: 2, stdout: /is not a stream application/ })
  const source = "import { json, program } from 'samsa/streams'\nconst sizes = program('sizes')\n"
  await writeFile(
    join(folder, 'sizes.js'),
    `${source}sizes.stream('none', json()).to('sizes', json())\nexport default sizes`,
  )
  assertMatch(t, await run('samsa stream run sizes.js'), {
    code: 1,
    stdout: /^samsa: topic "none" does not exist.+Create it/,
  })
  await run('samsa topic create none; echo no JSON | samsa produce none')
  assertMatch(t, await run('samsa stream run sizes.js'), {
    code: 1,
    stdout:
      /^samsa: record 0 of partition 0 of "none"[^]*samsa stream skip sizes --topic none --partition 0 --offset 0$/m,
  })
  assertMatch(t, await run('samsa stream run missing.js'), { code: 5, stdout: /missing\.js/ })

  let isAsked = false
  const silent = createServer(() => void (isAsked = true)).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const { port } = silent.address() as AddressInfo
  const command = `exec samsa stream run word-count.js --timeout 100 --bootstrap 127.0.0.1:${port}`
  const early = await startChild('/bin/sh', ['-c', command], { cwd: folder, env })
  running.push(early)
  await until('the program connects', () => isAsked)
  early.process.kill('SIGTERM')
  assertMatch(t, await until('the program exits although the cluster does not respond', () => early.ending(), 60_000), {
    signal: 'SIGTERM',
  })
  silent.close()
})
