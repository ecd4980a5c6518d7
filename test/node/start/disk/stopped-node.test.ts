/** Reading the logs of a stopped node, including topic names from a corrupt metadata log. */
import { join } from 'node:path'
import t from 'tap'
import type { MetadataRecord } from '../../../../lib/node/metadata/records.ts'
import { openStoppedNode } from '../../../../lib/node/start/disk/stopped-node.ts'
import { encodeRecords } from '../../../../lib/node/quorum/record-codec.ts'
import { openLevel } from '../../../../storage/leveldb/database.ts'
import { table, tableKey } from '../../../../storage/leveldb/keys.ts'
import { identity } from '../../../storage/content.ts'
import { smallSizes } from '../../../storage/leveldb/databases.ts'
import {
  appendMetadata,
  appendOne,
  openTestStore,
  partition,
  temporaryDirectory,
  topicId,
} from '../../../storage/stores.ts'

/** A data directory with three logs; each topic was created by its own metadata entry. */
async function threeLogs(): Promise<string> {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory)
  await store.saveIdentity(identity)
  for (const n of [1, 2, 3]) {
    const records: MetadataRecord[] = [{ type: 'topic', topicId: topicId(n), name: `topic-${n}` }]
    await appendMetadata(store, [{ epoch: 1, bytes: encodeRecords(records) }])
    await appendOne(await store.logs.open(partition(n)))
  }
  await store.close()
  return directory
}

async function namesIn(directory: string): Promise<(string | null)[]> {
  const node = await openStoppedNode(directory)
  const names = node.logs.map(({ topic }) => topic)
  await node.close()
  return names
}

t.test('reads topic names from the metadata log of a stopped node', async (t) => {
  const directory = await threeLogs()
  t.strictSame(await namesIn(directory), ['topic-1', 'topic-2', 'topic-3'])
  const sizes = { ...smallSizes }
  const index = await openLevel(join(directory, 'index'), false, sizes)
  const key = tableKey(table.metadataEntry, 1)
  const value = (await index.get(key)) as Buffer
  value[value.length - 1] = (value.at(-1) as number) ^ 1
  await index.write([{ type: 'put', key, value }], true)
  await index.close()
  t.strictSame(await namesIn(directory), [null, 'topic-1', 'topic-3'], 'entries after the damage are still used')
})
