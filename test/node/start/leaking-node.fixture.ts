/** Stops a node that has lost one buffer and one reservation, and has disposed of others correctly. */
import { forfeit, release, takeBuffer } from '../../../lib/common/buffer-pool.ts'
import { MemoryAccount } from '../../../lib/io/memory-pool.ts'
import { testNode } from '../server/node.ts'

const node = await testNode({ teardown: () => undefined })
const { requests, responses } = node.budget.pools
const [late, account] = [takeBuffer(20_000), new MemoryAccount({})]
requests.set(account, 1)
forfeit(takeBuffer(30_000))
takeBuffer(40_000)
responses.set(new MemoryAccount({}), 7)
await node.stop()
setImmediate(() => {
  release(late)
  requests.set(account, 0)
})
