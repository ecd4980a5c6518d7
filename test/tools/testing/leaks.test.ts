/** Tests that stopped clusters do not leak memory or handles. */
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { collectGarbage } from '../../support/memory.ts'

async function heapAfter(clusters: number): Promise<number> {
  for (let left = clusters; left > 0; left--) {
    await using cluster = await createCluster({ topics: { orders: {} } })
    await cluster.advance('1s')
  }
  await new Promise((resolve) => setTimeout(resolve, 20))
  collectGarbage()
  return process.memoryUsage().heapUsed
}

t.test('creating and stopping many clusters leaks neither heap memory nor handles', async (t) => {
  const handles = process.getActiveResourcesInfo().length
  // Warm up the caches first.
  const before = await heapAfter(15)
  const grownBytes = (await heapAfter(30)) - before
  // A leaked node would retain more than 300 KB.
  t.ok(grownBytes < 30 * 60_000, `${grownBytes} bytes`)
  t.ok(process.getActiveResourcesInfo().length <= handles + 1, process.getActiveResourcesInfo().join())
})
