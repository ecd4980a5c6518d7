/** Grows, restarts and shrinks a cluster of real processes with unequal disks, under load. */
import t from 'tap'
import { assertMatch } from '../support/assertions.ts'
import { noSmallDisk } from '../support/small-disk.ts'
import { runGrowth } from './growth-run.ts'

t.test('a cluster grows, restarts and shrinks without losing or stalling writes', { skip: noSmallDisk }, async (t) => {
  const { stdout, stderr } = await runGrowth()
  t.equal(stderr, '', 'every step succeeds, and all partitions accept writes after it')
  t.comment(stdout)
  const { isIntact, sizes, rejection, leastFreeBytes, leading, leadersOfSix, leadersOfThree } = JSON.parse(stdout)
  t.equal(isIntact, true, 'every acknowledged record is there exactly once')
  t.ok(sizes[3] > 10e6 && sizes[3] < sizes[4], 'the small disk gets a smaller share')
  t.ok(Math.min(...Object.values<number>(leastFreeBytes)) > 1e6, 'no disk fills up')
  assertMatch(t, rejection, /^samsa: the plan does not fit\. Node 4 would receive [\d.]+ MB, but has room for /)
  t.strictSame(leading, [], 'no node leads while it is in maintenance mode')
  t.strictSame([leadersOfSix, leadersOfThree], [Array(6).fill(10), Array(3).fill(20)])
})
