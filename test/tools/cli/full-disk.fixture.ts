/** Fills the disk of a new cluster, runs commands on it, and prints their output as JSON. */
import { closeSync, openSync, rmSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from '../../support/commands.ts'
import { until } from '../../support/waiting.ts'

const [, , folder = '', nodes = '', reserve = ''] = process.argv
const filler = join(folder, 'filler')
const cluster = join(folder, 'cluster')

function fill(): void {
  const file = openSync(filler, 'w')
  try {
    for (;;) writeSync(file, Buffer.alloc(4096))
  } catch {
    // The disk is full.
  }
  closeSync(file)
}

/** Nodes create their disk reserve, in 16 files, one second after they start. */
async function reserved(): Promise<void> {
  const last = join(cluster, 'node-1', 'samsa-reserve', '15')
  const bytes = Math.ceil(Number(reserve) / 16)
  await until('the space is reserved', () => statSync(last, { throwIfNoEntry: false })?.size === bytes)
}

const said: Record<string, string> = {}
const run = async (name: string, words: readonly string[], input = ''): Promise<void> => {
  const { code, stdout, stderr } = await runCommand([...words, '--dir', cluster], { input })
  said[name] = `${stdout}${stderr}exit ${code}`
}

await run('up', ['up', '--port', '0', '--nodes', nodes, '--set', `samsa.disk.reserve.bytes=${reserve}`])
await run('create topics', ['topic', 'create', 'big', 'small'])
await run('first', ['produce', 'small'], 'hello\n')
if (reserve !== '0') await reserved()
fill()
// Write enough that every node must allocate a new block.
await run('produce', ['produce', 'big', '--timeout', '3'], `${'x'.repeat(1000)}\n`.repeat(2000))
await run('status', ['status'])
await run('json', ['status', '--json'])
await run('consume', ['consume', 'small', '--exit-at-end'])
// Write more metadata than fits in the blocks that are already allocated.
await run('create other', ['topic', 'create', 'other', '--partitions', '200', '--timeout', '5'])
await run('delete big', ['topic', 'delete', 'big', '--timeout', '5'])
rmSync(filler)
const deadline = performance.now() + 60_000
while (performance.now() < deadline && !/^Created/.test(said['later'] ?? ''))
  await run('later', ['topic', 'create', 'later'])
await run('down', ['down', '--wipe'])
process.stdout.write(JSON.stringify(said))
