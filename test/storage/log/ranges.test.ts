/** Tests that reads as ranges return the stored bytes, from the journal and from segment files, and verify them. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { openTestStore, partition } from '../stores.ts'

const limits = { maxBytes: 1e7, endOffset: 1000, atLeastOne: true, asRanges: true }

for (const place of ['journal', 'segments'])
  t.test(`interleaved logs are read as ranges from the ${place}`, async (t) => {
    const random = seeded(chooseSeed())
    const folder = await temporaryFolder()
    const store = await openTestStore(folder, {
      tailCacheBytes: 0,
      journalFileBytes: 1_500_000,
      limits: { fileBatches: 300 },
    })
    t.teardown(() => store.close().then(() => removeFolder(folder)))
    const logs = await Promise.all(range(3).map((index) => store.logs.open(partition(index))))
    const written = [100, 500, 3000].map((bytes) =>
      range(1000).map((base) => tinyBatch({ base, payload: random.bytes(8 + random.below(bytes)) })),
    )
    await Promise.all(range(1000).flatMap((base) => logs.map((log, index) => log.append([written[index][base]]))))
    if (place === 'segments') await store.logs.maintenance.drain.drainAll()

    const from = random.below(500)
    const slices = await Promise.all(logs.map((log) => log.read(from, limits)))
    for (const [index, { batches }] of slices.entries())
      t.ok(Buffer.concat(batches).equals(Buffer.concat(written[index].slice(from))))
    t.ok(slices[0].batches.length <= 4, 'there is at most one buffer for each file')
    t.equal((await logs[0].read(from, { ...limits, maxStoredBatches: 7 })).nextOffset, from + 7)

    const batch = written[0][700]
    for (const entry of readdirSync(join(folder, place), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name)
      const bytes = entry.isFile() ? readFileSync(path) : Buffer.alloc(0)
      if (!bytes.includes(batch)) continue
      bytes[bytes.indexOf(batch) + batch.length - 1] ^= 1
      writeFileSync(path, bytes)
    }
    t.ok(Buffer.concat((await logs[0].read(0, limits)).batches).equals(Buffer.concat(written[0].slice(0, 700))))
    await assertRejects(t, logs[0].read(700, limits), { message: /offsets 700 to 700 are damaged: the checksum/ })
  })
