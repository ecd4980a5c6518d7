/** Tests that a log keeps no objects of finished operations alive, because it may stay open for months. */
import { setImmediate as turn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { CachedTail, TailCache } from '../../../storage/log/tail-cache.ts'
import { range } from '../call-trace.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

async function areAlive(references: readonly WeakRef<object>[]): Promise<boolean[]> {
  // A WeakRef keeps its target until the current job has ended.
  await turn()
  collect()
  return references.map((reference) => reference.deref() !== undefined)
}

t.test('the previous state of a producer is kept only until the append that replaced it is stored', async (t) => {
  const logs = [4, 6].map(() => hostedLog([]).log)
  const states = logs.flatMap((log, i) => {
    const references = range(3).map((n) => {
      log.write([pairAt(2 * n, { producerId: 1, producerEpoch: 0, sequence: 2 * n })], () => {})
      return new WeakRef(log.producers.get(1))
    })
    log.stored([4, 6][i])
    return references
  })
  t.strictSame(await areAlive(states), [false, true, true, false, false, true])
  t.strictSame(
    logs.map(({ storedEndOffset }) => storedEndOffset),
    [4, 6],
  )
})

t.test('the cache forgets a log once it has evicted more than 256 batches and half of its list', async (t) => {
  const rows = [
    [256, 0],
    [257, 0],
    [300, 300],
    [301, 300],
  ]
  const caches = rows.map(() => new TailCache(0))
  const tails = rows.map(([evicted, kept], i) => {
    const [first, other] = [new CachedTail(), new CachedTail()]
    for (const at of range(evicted + kept)) caches[i].add(at === 0 ? first : other, at, at + 1, at, Buffer.alloc(0))
    caches[i].evict(evicted)
    return new WeakRef(first)
  })
  t.strictSame(await areAlive(tails), [true, false, true, false])
  t.strictSame(
    caches.map(({ bytes }) => bytes / 256),
    [0, 0, 300, 300],
  )
})
