/** LevelDB on real file systems that intermittently run out of bytes or inodes. No acknowledged write may be lost. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { temporaryDirectory } from '../stores.ts'

t.setTimeout(3_600_000)
const seed = chooseSeed() % 1_000_000
const seeds = rounds(2)
const mount = (options: string, directory: string, command: string): string[] => [
  '-Urm',
  'sh',
  '-c',
  `mount -t tmpfs -o ${options} none "${directory}" && ${command}`,
]
const probe = spawnSync('unshare', mount('size=1m', temporaryDirectory(), 'true'))
const skip = probe.status === 0 ? false : 'cannot mount a file system'

t.test('deleting a log frees space on a full disk', { skip }, async (t) => {
  const directory = temporaryDirectory()
  const run = `exec "${process.execPath}" "${resolve('dist-test/storage/store/full-disk-deletion.fixture.js')}" "${directory}"`
  const child = await startChild('unshare', mount('size=100m', directory, run))
  t.strictSame(await child.ended, { code: 0, signal: null }, child.stderr().slice(0, 2000))
})

t.test('reserving space fails on a disk that has run out of inodes', { skip }, async (t) => {
  const directory = temporaryDirectory()
  const run = `exec "${process.execPath}" "${resolve('dist-test/storage/store/disk-reserve.fixture.js')}" "${directory}"`
  const child = await startChild('unshare', mount('size=1m,nr_inodes=10', directory, run))
  t.strictSame(await child.ended, { code: 0, signal: null }, child.stderr().slice(0, 2000))
})

for (const [resource, options] of [
  ['bytes', 'size=64m'],
  ['inodes', 'size=64m,nr_inodes=160'],
] as const) {
  t.test(`no acknowledged write is lost when the disk runs out of ${resource}`, { skip }, async (t) => {
    const directory = temporaryDirectory()
    const run = `exec "${process.execPath}" "${resolve('dist-test/storage/store/full-disk.fixture.js')}" "${directory}" ${resource} ${seed} ${seeds}`
    const child = await startChild('unshare', mount(options, directory, run))
    t.strictSame(await child.ended, { code: 0, signal: null }, child.stderr().slice(0, 2000))
    const lines = child.stdout().trimEnd().split('\n')
    t.equal(lines.length, seeds)
    for (const line of lines) assertMatch(t, line, /: \d{3,} acknowledged, 0 lost$/)
  })
}
