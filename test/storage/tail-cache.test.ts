/** The cache of the newest batches keeps those of logs that are read, and gives back the memory of all others. */
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { CachedTail, TailCache } from '../../storage/log/tail-cache.ts'

t.test('evicted batches leave the memory', async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const size = 40_000
  const cache = new TailCache(10 * size)
  const tail = new CachedTail()
  const buffers: WeakRef<ArrayBufferLike>[] = []
  for (let i = 0; i < 50; i++) {
    const bytes = Buffer.alloc(size, i)
    buffers.push(new WeakRef(bytes.buffer))
    cache.add(tail, i, i + 1, i, bytes)
    tail.noteRead()
    cache.evict(i + 1)
  }
  // A WeakRef keeps its target until the current job has ended.
  await setImmediate()
  collect()
  const alive = buffers.flatMap((buffer, i) => (buffer.deref() === undefined ? [] : [i]))
  t.same(alive, [40, 41, 42, 43, 44, 45, 46, 47, 48, 49])
  t.equal(tail.firstOffset, 40)
  t.equal([...tail.from(0)].length, 10)
})

t.test('a log that is not read leaves the cache to others', async (t) => {
  const size = 100
  const cache = new TailCache(10 * size)
  const [read, unread] = [new CachedTail(), new CachedTail()]
  let position = 0
  const append = (tail: CachedTail, offset: number): void => {
    cache.add(tail, offset, offset + 1, position++, Buffer.alloc(size))
    tail.stored(offset + 1)
    cache.evict(position)
  }
  for (let offset = 0; offset < 30; offset++) {
    append(read, offset)
    read.noteRead()
    append(unread, offset)
  }
  t.equal(read.firstOffset, 20, 'the one that is read has all of the cache')
  t.equal(unread.firstOffset, undefined)

  for (const offset of [30, 31]) cache.add(unread, offset, offset + 1, position++, Buffer.alloc(size))
  unread.stored(31)
  t.equal(unread.firstOffset, 31, 'what is not stored yet stays')
  unread.noteRead()
  append(unread, 32)
  t.equal(unread.firstOffset, 31, 'after a read, batches stay again')
})
