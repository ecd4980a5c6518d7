/**
 * Fills the small file system `<directory>` with a log, then deletes the log. Everything except appends must work on
 * the full disk, and appends must work again after the deletion.
 */
import { strictEqual } from 'node:assert'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { StorageError } from '../../../storage/types.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { appendMetadata, appendOne, openTestStore, partition, readAll } from '../stores.ts'

const [, , disk = ''] = process.argv
const store = await openTestStore(disk, { reserveBytes: 20 << 20 })
const [large, other] = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
await appendOne(other)
await until('space is reserved', () => existsSync(join(disk, 'samsa-reserve', '15')))
const isFull = (error: unknown): boolean => error instanceof StorageError && error.kind === 'full'
const grow = (): Promise<boolean> =>
  large.append([tinyBatch({ base: large.logEndOffset, payload: Buffer.alloc(100_000, 7) })]).then(() => false, isFull)
while (!(await grow()));
strictEqual(store.logs.state, 'full')
await appendMetadata(store, [{ epoch: 1, bytes: Buffer.from('written on a full disk') }])
strictEqual(await appendOne(other).then(() => 'accepted', isFull), true, 'an append')
strictEqual((await readAll(other)).length, 1)
await store.logs.delete(partition(1))
await until('the deleted log makes space', () => store.logs.state === 'open')
await appendOne(other)
await store.close()
const again = await openTestStore(disk)
strictEqual((await again.logs.open(partition(2))).logEndOffset, 2)
strictEqual(again.metadata.endOffset, 1)
await again.close()
