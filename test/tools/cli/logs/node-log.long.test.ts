/** Tests that nodes survive logging problems: full disks, closed pipes, closed terminals and large files. */
import { execFile } from 'node:child_process'
import { stat, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { maxLogBytes } from '../../../../lib/tools/local-cluster/cluster-files.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { startChild } from '../../../support/children.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import {
  nodeArguments,
  program,
  removeFolder,
  startNodeProcess,
  temporaryFolder,
} from '../../../support/node-process.ts'
import { noSmallDisk, withOwnMounts } from '../../../support/small-disk.ts'
import { until } from '../../../support/waiting.ts'

async function folderOf(t: Test): Promise<string> {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  return folder
}

t.test('a node survives a closed log pipe, and shuts down gracefully when its terminal closes', async (t) => {
  const dataDir = await folderOf(t)
  const node = await startNodeProcess({ dataDir, set: { 'samsa.log.level': 'debug' } })
  node.child.process.stdout?.destroy()
  node.child.process.stderr?.destroy()
  // A frame with an invalid length makes the node log a line.
  for (let index = 0; index < 3; index++) {
    await new Promise((closed) =>
      connect(node.port, '127.0.0.1')
        .on('error', () => undefined)
        .on('close', closed)
        .resume()
        .end(Buffer.alloc(8, 0xff)),
    )
  }
  t.equal((await runCommand(['topic', 'create', 'orders', '--bootstrap', node.address])).code, 0)
  t.equal(node.child.ending(), undefined)
  node.child.process.kill('SIGHUP')
  t.strictSame(await node.child.ended, { code: null, signal: 'SIGHUP' })

  const again = await startNodeProcess({ dataDir, port: node.port })
  again.child.process.kill('SIGHUP')
  t.strictSame(await again.child.ended, { code: null, signal: 'SIGHUP' })
  assertMatch(t, again.child.stdout(), /"signal":"SIGHUP","msg":"stopping"[^]*"msg":"stopped"/)
})

t.test('a node under nohup keeps running when its terminal closes', async (t) => {
  const words = [process.execPath, program, ...nodeArguments(await folderOf(t), await freePort())]
  const node = await startChild('bash', ['-c', 'nohup "$0" "$@"', ...words])
  await until('the node is ready', () => node.stdout().includes('node is ready'))
  node.process.kill('SIGHUP')
  node.process.kill('SIGTERM')
  t.strictSame(await node.ended, { code: 0, signal: null })
  assertMatch(t, node.stdout(), /"signal":"SIGTERM","msg":"stopping"/)
})

t.test('a command exits silently on a closed pipe, and reports other output errors', async (t) => {
  const shell = (command: string) => promisify(execFile)('/bin/sh', ['-c', command], { encoding: 'utf8' })
  const help = `"${process.execPath}" "${program}" topic create --help`
  t.strictSame(await shell(`{ ${help}; echo "code $?" >&2; } | true`), { stdout: '', stderr: 'code 0\n' })
  if (process.platform === 'linux')
    assertMatch(t, await shell(`${help} > /dev/full; echo "code $?"`), {
      stdout: 'code 1\n',
      stderr: /^samsa: cannot write the output: ENOSPC/,
    })
})

t.test('a large log file is rotated, and "samsa logs" follows it across the rotation', async (t) => {
  const dir = join(await folderOf(t), 'c')
  const run = (...words: string[]) => runCommand([...words, '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' } })
  t.teardown(() => run('down', '--wipe', '--grace', '1'))
  t.equal((await run('up', '--nodes', '1', '--port', '0')).code, 0)
  await run('down')
  const line = `${JSON.stringify({ level: 30, time: '2026-01-01T00:00:00.000Z', msg: 'before' })}\n`
  const before = line.repeat(Math.floor((maxLogBytes - 100) / line.length))
  await writeFile(join(dir, 'node-1.log'), before)
  const follower = await startChild(process.execPath, [program, 'logs', '--follow', '-n', '1', '--dir', dir])
  await until('the last line is shown', () => follower.stdout().includes('before'))
  t.equal((await run('up')).code, 0)
  await until('new lines are shown', () => follower.stdout().includes('node is ready'))
  follower.process.kill('SIGKILL')
  t.ok((await stat(join(dir, 'node-1.log'))).size < 10_000)
  t.ok((await stat(join(dir, 'node-1.log.1'))).size > before.length)
  const all = (await run('logs', '-n', '30')).stdout
  assertMatch(t, all, /before\n[^]*node is ready/, 'across both files')
  assertMatch(t, all, containing(follower.stdout()), 'each line once')

  // Simulate an oversized log file of an earlier release.
  await run('down')
  await writeFile(join(dir, 'node-1.log'), before + before)
  t.equal((await run('up')).code, 0)
  t.ok((await stat(join(dir, 'node-1.log'))).size < 10_000)
  await run('down', '--wipe')
  t.equal(await stat(dir).catch(() => undefined), undefined, 'nothing is left')
})

t.test('nodes keep running when the disk that holds their log file is full', { skip: noSmallDisk }, async (t) => {
  const folder = await folderOf(t)
  const script = `
    set -e; mount -t tmpfs -o size=200m none "$PWD"; cd "$PWD"; samsa() { "$NODE" "$SAMSA" "$@" --dir c; }
    samsa up --port 0 >up 2>&1; samsa topic create t --partitions 24 >/dev/null
    dd if=/dev/zero of=filler bs=64k 2>/dev/null || true
    head -c 3000000 /dev/urandom | base64 | samsa produce t --timeout 5 >/dev/null 2>&1 || true
    samsa status --json || true
    samsa down >/dev/null`
  const env = { ...process.env, SAMSA_BOOTSTRAP: '', NODE: process.execPath, SAMSA: program }
  const [command, ...words] = withOwnMounts
  const { stdout } = await promisify(execFile)(command, [...words, script], { cwd: folder, env, encoding: 'utf8' })
  const { nodes } = JSON.parse(stdout) as { readonly nodes: readonly { readonly state: string }[] }
  t.strictSame(
    nodes.map(({ state }) => state).filter((state) => state === 'dead'),
    [],
    stdout,
  )
  t.equal(nodes.length, 3)
})
