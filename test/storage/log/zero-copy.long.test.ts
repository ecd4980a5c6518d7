/** A reader gets the exact bytes of an unread buffer, whatever happens to its file before the reader has taken them. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readlinkSync, statSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { buffer as readToEnd } from 'node:stream/consumers'
import t from 'tap'
import { fileRangeOf, releaseAll } from '../../../lib/common/buffer-pool.ts'
import { writePieces } from '../../../lib/io/socket-writes.ts'
import { enableFileWrites } from '../../../lib/node/server/network/file-writes.ts'
import { loadSendfile } from '../../../lib/platform/sendfile.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { drain, openTestStore, partition, readAll, reportDeletions, temporaryDirectory } from '../stores.ts'

const skip = loadSendfile()
const hashOf = (pieces) => createHash('sha256').update(Buffer.concat(pieces)).digest('hex')
const batchAt = (base, text = 'old') => tinyBatch({ base, payload: Buffer.alloc(70_001, `${text} ${base} `) })
const options = { usesZeroCopy: true, tailCacheBytes: 1, limits: { erasureMs: 0, directAfterBytes: 0 } }

async function storeWith(t, batchCount) {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, options)
  t.teardown(() => store.close())
  const log = await store.logs.open(partition(1))
  const batches = range(batchCount).map((base) => batchAt(base))
  for (const batch of batches) await log.append([batch])
  await drain(store)
  const limits = { maxBytes: 8 << 20, endOffset: batchCount, atLeastOne: true, asRanges: true, allowsUnread: true }
  const read = async () => (await log.read(0, limits)).batches
  const files = () =>
    readdirSync(join(directory, 'segments'), { recursive: true })
      .filter((name) => name.endsWith('.log'))
      .map((name) => join(directory, 'segments', name))
  // The system may evict any page at any time, and each attempt brings the file back.
  const lend = () =>
    until('the file is lent', async () => {
      const buffers = await read()
      return fileRangeOf(buffers[0]) === undefined ? releaseAll(buffers) : buffers
    })
  return { directory, store, log, batches, read, lend, files }
}

/** Returns the ends of a connection whose reader has not started. */
async function connection() {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const sender = connect(server.address().port, '127.0.0.1')
  const [[reader]] = await Promise.all([once(server, 'connection'), once(sender, 'connect')])
  server.close()
  enableFileWrites(sender)
  return { sender, reader }
}

async function evict({ store, files }) {
  await store.logs.flush()
  for (const file of files()) execFileSync('dd', [`if=${file}`, 'iflag=nocache', 'count=0', 'status=none'])
}

const changes = {
  'a truncation with new appends': async ({ log }) => {
    await log.truncateTo(1)
    await log.append([batchAt(1, 'new')])
  },
  compaction: ({ log, batches }) => log.replace(0, 2, [batches[1]]),
  'the deletion of records': ({ log }) => log.deleteTo(2),
  'a reset': ({ log }) => log.resetTo(0),
  'the deletion of the log': ({ store }) => store.logs.delete(partition(1)),
  'an eviction from the page cache': evict,
}
const sizes = { 'fits into the socket': 3, 'exceeds the socket': 110 }

for (const [name, change] of Object.entries(changes))
  for (const [size, batchCount] of Object.entries(sizes))
    t.test(`a response that ${size} survives ${name}`, { skip }, async (t) => {
      const scene = await storeWith(t, batchCount)
      const [{ sender, reader }, unread] = [await connection(), await scene.lend()]
      const [head, tail] = [Buffer.from('head'), Buffer.from('tail')]
      writePieces(sender, [head, ...unread, tail], unread)
      sender.end('next')
      await change(scene)
      await reportDeletions(scene.store)
      await drain(scene.store)
      t.equal(hashOf([await readToEnd(reader)]), hashOf([head, ...scene.batches, tail, Buffer.from('next')]))
    })

t.test('a truncated file has only its remaining batches', { skip }, async (t) => {
  const { store, log, batches, files } = await storeWith(t, 40)
  await log.truncateTo(30)
  await reportDeletions(store)
  await drain(store)
  t.strictSame(
    files().map((file) => statSync(file).size),
    [30 * batches[0].length],
  )
  t.equal(hashOf(await readAll(log)), hashOf(batches.slice(0, 30)))
})

t.test('a reader that disconnects frees the deleted file', { skip }, async (t) => {
  const { directory, store, lend } = await storeWith(t, 110)
  const [{ sender, reader }, unread] = [await connection(), await lend()]
  const isOpen = () =>
    readdirSync('/proc/self/fd').some((name) => {
      try {
        return readlinkSync(`/proc/self/fd/${name}`).startsWith(join(directory, 'segments'))
      } catch {
        return false
      }
    })
  await store.logs.delete(partition(1))
  await reportDeletions(store)
  await drain(store)
  t.ok(isOpen())
  writePieces(
    sender.on('error', () => undefined),
    unread,
    unread,
  )
  reader.destroy()
  await until('the file is closed', () => !isOpen())
})
