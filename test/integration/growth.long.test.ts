/** Grows, restarts and shrinks a cluster of real processes with unequal disks, under load. */
import { resolve } from 'node:path'
import t from 'tap'
import { assertMatch } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { noSmallDisk, withOwnMounts } from '../support/small-disk.ts'

t.setTimeout(480_000)

/** The default is far below every timeout of the nodes. `WRITE_LIMIT_MS=1000` checks the goal on an idle machine. */
const writeLimitMs = Number(process.env['WRITE_LIMIT_MS'] ?? 8000)

t.test('a cluster grows, restarts and shrinks without losing or stalling writes', { skip: noSmallDisk }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const fixture = [process.execPath, resolve('dist-test/integration/growth.fixture.js'), folder]
  const { stdout, stderr } = await runChild(withOwnMounts[0], [
    ...withOwnMounts.slice(1),
    'exec "$@"',
    'sh',
    ...fixture,
  ])
  t.equal(stderr, '')
  t.comment(stdout)
  const { isIntact, sizes, rejection, leastFreeBytes, leading, leadersOfSix, leadersOfThree, longestWaitMs } =
    JSON.parse(stdout)
  t.equal(isIntact, true, 'every acknowledged record is there exactly once')
  t.ok(sizes[3] > 10e6 && sizes[3] < sizes[4], 'the small disk gets a smaller share')
  t.ok(Math.min(...Object.values<number>(leastFreeBytes)) > 1e6, 'no disk fills up')
  assertMatch(t, rejection, /^samsa: the plan does not fit\. Node 4 would receive [\d.]+ MB, but has room for /)
  t.strictSame(leading, [], 'no node leads while it is in maintenance mode')
  t.strictSame([leadersOfSix, leadersOfThree], [Array(6).fill(10), Array(3).fill(20)])
  t.ok(Math.max(...Object.values<number>(longestWaitMs)) <= writeLimitMs, `no write waits for over ${writeLimitMs} ms`)
})
