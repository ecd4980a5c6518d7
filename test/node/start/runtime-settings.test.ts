/** Tests that every way to start a node has the same V8 flags and allocator settings. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { nodeAllocatorSettings, nodeFlags } from '../../../lib/node/start/process/garbage-collection.ts'
import { program } from '../../support/node-process.ts'

const skip = process.platform === 'win32' && 'Windows cannot replace a process'
t.test("`node start` restarts itself once with the missing settings, and keeps the user's", { skip }, async (t) => {
  const fake = 'process.execve = (_, args, env) => { console.log(JSON.stringify({ args, env })); process.exit() }'
  const run = (args, env) => spawnSync(process.execPath, args, { env, encoding: 'utf8' }).stdout
  const given = [
    '--max_semi_space_size=9',
    '--import',
    `data:text/javascript,${fake}`,
    program,
    'node',
    'start',
    '--help',
  ]
  const { args, env } = JSON.parse(run(given, { MALLOC_TRIM_THRESHOLD_: '5000000' }))
  t.strictSame(args.slice(1, -4), [...nodeFlags.filter((flag) => !flag.includes('semi-space')), ...given.slice(0, 3)])
  t.strictSame(
    [env.MALLOC_MMAP_THRESHOLD_, env.MALLOC_TRIM_THRESHOLD_],
    [nodeAllocatorSettings.MALLOC_MMAP_THRESHOLD_, '5000000'],
  )
  t.ok(run(args.slice(1), env).includes('Usage'))
})

t.test('the systemd unit has the settings that a running process cannot change', async (t) => {
  const settings = { ...nodeAllocatorSettings, NODE_OPTIONS: nodeFlags.find((flag) => flag.includes('semi-space')) }
  const line = `Environment=${Object.entries(settings)
    .map((entry) => entry.join('='))
    .join(' ')}`
  t.ok(readFileSync('docs/operate/production.md', 'utf8').split(/\r?\n/).includes(line), line)
})
