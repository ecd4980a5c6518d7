/** Tests the order of reservations, the eviction of stalled holders, and the budget for sockets. */
import t from 'tap'
import { MemoryAccount, MemoryPool } from '../../lib/io/memory-pool.ts'
import { SocketBudget } from '../../lib/io/socket-budget.ts'
import { SimulatedClock } from '../support/clock.ts'
import { range } from '../support/range.ts'

t.test('reservations of any size are granted in order of arrival', async (t) => {
  const pool = new MemoryPool(100, new SimulatedClock())
  const accounts = range(5).map(() => new MemoryAccount({}))
  const sizes = async () => Promise.resolve().then(() => accounts.map(({ bytes }) => bytes))
  pool.set(accounts[0], 100)
  for (const [i, bytes] of [500, 10, 20, 30].entries())
    pool.wait(accounts[i + 1], () => pool.set(accounts[i + 1], bytes))
  pool.cancel(accounts[3])
  pool.set(accounts[0], 99)
  t.equal(pool.hasRoom, false, 'a newcomer cannot overtake the queue')
  t.strictSame(await sizes(), [99, 500, 0, 0, 0])
  for (const i of [0, 1]) pool.set(accounts[i], 0)
  t.strictSame([await sizes(), pool.usedBytes, pool.hasRoom], [[0, 0, 10, 0, 30], 40, true])
})

t.test('the express queue takes turns with the normal queue', async (t) => {
  const pool = new MemoryPool(1, new SimulatedClock())
  const [first, granted] = [new MemoryAccount({}), []]
  pool.set(first, 1)
  for (const i of range(5)) pool.wait(new MemoryAccount({}), () => granted.push(i), i < 3 ? 'normal' : 'express')
  pool.set(first, 0)
  await Promise.resolve()
  t.strictSame(granted, [3, 0, 4, 1, 2])
})

t.test('only a full pool evicts, and only the holders that transfer next to nothing', async (t) => {
  const clock = new SimulatedClock()
  const pool = new MemoryPool(100, clock, 3000)
  const evicted = []
  const holders = {
    silent: () => 7,
    trickling: () => clock.monotonic() / 100,
    slow: () => clock.monotonic() * 2,
    waitingForNode: () => undefined,
  }
  for (const [name, progress] of Object.entries(holders)) {
    const account = new MemoryAccount({ progress, evict: () => evicted.push(name) && pool.set(account, 0) })
    pool.set(account, 20)
  }
  await clock.pass(60_000)
  pool.set(new MemoryAccount({ progress: () => undefined }), 100)
  await clock.pass(3000)
  t.strictSame(evicted, [])
  await clock.pass(60_000)
  t.strictSame([evicted, pool.evictions], [['silent', 'trickling'], 2])
})

t.test('HTTP and Kafka clients share the sockets, and neither can lock out the other', async (t) => {
  const fill = (budget) =>
    ['http_incoming', 'http_outgoing'].map((kind) => range(999).filter(() => budget.take(kind)).length)
  const withKafka = (count: number) => Object.assign(new SocketBudget(400), { kafka: () => count })
  t.strictSame(
    [0, 250, 400].map((count) => fill(withKafka(count))),
    [
      [100, 100],
      [100, 50],
      [8, 8],
    ],
  )
})
