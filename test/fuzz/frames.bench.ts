/** Measures the longest turn of a fuzzed node in CPU time, which includes native code. It needs Linux. */
import t from 'tap'
import { chooseSeed } from '../support/seed.ts'
import { fuzzNode } from './frames.ts'

t.setTimeout(600_000)
t.test('a fuzzed node has short turns', async (t) => {
  const longestMs = await fuzzNode(t, chooseSeed(), 'times')
  t.ok(longestMs < 50, `the longest turn took ${longestMs || 'less than 10'} ms; the goal is 50 ms`)
})
