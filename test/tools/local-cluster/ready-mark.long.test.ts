/** Tests that `samsa up` knows after data loss that a node was ready before, even if no command waited for it. */
import { readFile, rm, writeFile } from 'node:fs/promises'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { runCommand } from '../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

/** A stopped node that was once ready, and has lost its data. */
async function lostNode(t: Test) {
  const folder = await temporaryFolder()
  const dir = join(folder, 'c')
  const run = (...words: string[]) => runCommand([...words, '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' } })
  t.teardown(async () => {
    await run('down', '--wipe', '--grace', '1')
    await removeFolder(folder)
  })
  const up = await run('up', '--nodes', '1', '--port', '0', '--no-wait')
  t.equal(up.code, 0, up.stderr)
  await until('the node has recorded it', () => existsSync(join(dir, 'node-1.ready')))
  await run('down')
  await rm(join(dir, 'node-1'), { recursive: true })
  assertMatch(t, await readFile(join(dir, 'cluster.json'), 'utf8'), /"wasReady": false/)
  return { dir, run }
}

t.test('up reports lost metadata even if both the data directory and the log file were deleted', async (t) => {
  const { dir, run } = await lostNode(t)
  await rm(join(dir, 'node-1.log'))
  assertMatch(
    t,
    await run('up', '--no-wait'),
    { code: 6, stderr: /the metadata of the cluster in .+ is lost/ },
    'no new cluster is created silently',
  )
})

t.test('for a cluster from an earlier release, the log file shows that a node has started before', async (t) => {
  const { dir, run } = await lostNode(t)
  await rm(join(dir, 'node-1.ready'))
  const log = await readFile(join(dir, 'node-1.log'), 'utf8')
  // Place the message across the boundary between two read chunks.
  const index = log.indexOf('"node is ready"')
  t.ok(index > 0)
  await writeFile(join(dir, 'node-1.log'), `${'x'.repeat((1 << 20) - index - 7)}\n${log}`)
  assertMatch(t, await run('up', '--no-wait'), { code: 6, stderr: /the metadata of the cluster in .+ is lost/ })
  t.ok(existsSync(join(dir, 'node-1.ready')))
})
