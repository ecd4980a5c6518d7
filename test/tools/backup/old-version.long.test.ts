/**
 * Tests a location and a data directory that version 0.4.0 wrote. The topics "events" and "orders" had the records 1 to
 * 3 in backup 1, and 1 to 6 in backup 2. Before backup 3, the first three orders were deleted. Before backup 4, they
 * came back with a copy of the data directory, but that version left them out.
 */
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import t from 'tap'
import { exportMetadata } from '../../../lib/tools/backup/cut.ts'
import { readManifest } from '../../../lib/tools/backup/manifest.ts'
import { FolderStore } from '../../../lib/tools/backup/stores/folder-store.ts'
import { assertMatch } from '../../support/assertions.ts'
import { startNodeProcess } from '../../support/node-process.ts'
import { unpackFiles } from '../../support/packed-files.ts'
import { json, newLocation, start, withAuthorizer } from './support.ts'

const location = await newLocation(t)
const folder = dirname(location)
unpackFiles(JSON.parse(await readFile('test/tools/backup/written-by-0.4.0.json', 'utf8')), folder)
const all = ['0=1', '1=2', '2=3', '3=4', '4=5', '5=6']

t.test('a backup restores whole, and to a point in time', async (t) => {
  const target = await start(t, { set: withAuthorizer })
  t.strictSame((await json(`backup verify ${location}`)).intact, [1, 2, 3, 4])
  await target.json(`restore ${location} --backup 2`)
  t.strictSame([await target.values('events'), await target.values('orders')], [all, all])
  assertMatch(t, await target.admin.listGroupOffsets('billing'), [{ topic: 'events', nextOffset: 2 }])
  const { settings } = await exportMetadata(target.client, 30_000)
  t.strictSame(settings, (await readManifest(new FolderStore(location), 2)).settings)
  t.strictSame([settings.credentials.length > 0, settings.acls.length, settings.quotas.length], [true, 1, 1])

  const [{ time }] = await json(`backup list ${location}`)
  await target.json(`restore ${location} --until ${Date.parse(time) + 1} --rename *=early-* --skip-groups`)
  t.strictSame(await target.values('early-orders'), all.slice(0, 3))
})

t.test('a new backup continues the old ones, and adds the records that they lack', async (t) => {
  const node = await startNodeProcess({
    dataDir: join(folder, 'node'),
    set: { ...withAuthorizer, 'offsets.topic.num.partitions': 1 },
  })
  t.teardown(() => node.kill())
  const { id, bytes, copiedBytes } = await json(`backup ${location} -b ${node.address} --timeout 60`)
  const [before, after] = await Promise.all([4, id].map((number) => readManifest(new FolderStore(location), number)))
  const eventsIn = ({ topics }) => topics.find(({ name }) => name === 'events').partitions[0].extents
  t.strictSame(eventsIn(after), eventsIn(before))
  t.equal(copiedBytes, bytes / 2, 'only the orders are copied')

  await json(`backup prune ${location} --keep 1`)
  const target = await start(t, { set: withAuthorizer })
  await target.json(`restore ${location}`)
  t.strictSame([await target.values('events'), await target.values('orders')], [all, all])
})
