/** Tests that commands report a full disk and the affected nodes. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import t, { type Test } from 'tap'
import { assertExcludes, assertMatch } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const onSmallDisk = 'mount -t tmpfs -o size=100m none "$0" && exec "$@"'
const probe = spawnSync('unshare', ['-Urm', 'mount', '-t', 'tmpfs', 'none', '/mnt'])
const skip = probe.status === 0 ? false : 'cannot mount a file system'

/** The output of each command of the fixture. */
async function saidOnFullDisk(t: Test, nodes: number, reserveBytes: number): Promise<Readonly<Record<string, string>>> {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const fixture = [process.execPath, resolve('dist-test/tools/cli/full-disk.fixture.js')]
  const options = [folder, nodes, reserveBytes].map(String)
  const { stdout, stderr } = await runChild('unshare', [
    '-Urm',
    'sh',
    '-c',
    onSmallDisk,
    folder,
    ...fixture,
    ...options,
  ])
  t.equal(stderr, '')
  const said = JSON.parse(stdout) as Readonly<Record<string, string>>
  t.teardown(() => {
    if (!t.passing()) t.comment(said)
  })
  assertMatch(t, said['up'], /exit 0$/)
  assertMatch(t, said['first'], /1 record to "small"/)
  assertMatch(t, said['later'], /^Created topic "later"/, 'after space was freed')
  assertMatch(t, said['down'], /exit 0$/)
  return said
}

t.test('without a disk reserve, writes to a full disk are rejected', { skip }, async (t) => {
  const said = await saidOnFullDisk(t, 3, 0)
  // The leader either rejects the write itself, or reports too few in-sync replicas because their disks are full.
  assertMatch(
    t,
    said['produce'],
    /the disk of nodes? [^]* is full[^]*Free some space, and the nodes will resume\.[^]*exit [13]/i,
  )
  assertMatch(t, said['status'], /The disk of nodes 1, 2 and 3 is full\. Free some space, and the nodes will resume\./)
  assertExcludes(t, said['status'], /a majority of the voters is not responding/, 'all nodes are running')
  assertMatch(t, said['json'], /("diskFull":true[^]*){3}/)
  // A controller that cannot write either rejects the change or resigns.
  const refusal =
    /^samsa: [^\n]*(?:the disk of node \d is full|no active controller)[^\n]*\n  The disk of nodes 1, 2 and 3 is full\. Free some space, and the nodes will resume\./
  assertMatch(t, said['create other'], refusal)
  assertMatch(t, said['delete big'], refusal)
})

t.test(
  'with a disk reserve, reads succeed on a full disk, and a topic can be deleted to free space',
  { skip },
  async (t) => {
    const said = await saidOnFullDisk(t, 1, 20 << 20)
    assertMatch(
      t,
      said['produce'],
      /the disk of node 1 is full[^]*Free some space, and the node will resume\.[^]*exit [13]/,
    )
    assertMatch(
      t,
      said['status'],
      /Quorum: leader node 1,[^]*The disk of node 1 is full\. Free some space, and the node will resume\./,
    )
    assertMatch(t, said['consume'], /^hello\n/)
    assertMatch(
      t,
      said['delete big'],
      /^Deleted topic "big"\.\nThe disk of node 1 is full\. The deleted data is freed within seconds/,
    )
  },
)
