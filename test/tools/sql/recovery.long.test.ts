/** Tests the positions that queries and sinks keep outside a cluster, after that cluster has lost records. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { runChild, startChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { recover, startOn } from '../backup/model/node.ts'
import { startWorker } from '../connect/workers.ts'
import { settled } from './workbench.ts'

t.test('a query and a sink process exactly the records that a recovered cluster has', async (t) => {
  const cwd = await temporaryFolder()
  const url = `jdbc:sqlite:${join(cwd, 'copy.db')}?busy_timeout=60000`
  const database = await openDatabase(parseAddress(url))
  let node = await startOn()
  t.teardown(() => Promise.all([database.close(), node.stop(), removeFolder(cwd)]))
  await node.admin.createTopic('orders', { partitions: 1 })
  await database.run('create table orders (shop text, id integer)')
  await writeFile(join(cwd, 'count.sql'), 'create table counts as select shop, count(*) as n from orders group by shop')
  const samsa = (...words: string[]) => [program, ...words, '--bootstrap', node.bootstrap]
  const count = async (query: string) => (await runChild(process.execPath, samsa('sql', query))).stdout
  const copied = async () => Number((await database.run('select count(*) as n from orders')).rows[0].n)
  let sent = 0

  /** Sends records, and processes them with the local state of one machine. */
  const deliver = async (machine: string, shops: readonly string[]) => {
    await node.producer.send(
      'orders',
      shops.map((shop) => ({ value: JSON.stringify({ shop, id: sent++ }) })),
    )
    const query = await startChild(process.execPath, samsa('stream', 'run', 'count.sql', '--dir', machine), { cwd })
    const worker = await startWorker(node.bootstrap)
    const sink = { 'connector.class': 'sql-sink', topics: 'orders', 'connection.url': url }
    await worker.ask('PUT', '/connectors/copy/config', sink)
    const expected = await count('select count(*) as n from orders')
    t.equal(await settled(() => count('select sum(n) as n from table counts'), expected), expected)
    t.equal(await settled(copied, sent), sent)
    for (const child of [query, worker.child]) await (child.process.kill(), child.ended)
  }

  await deliver('a', ['north', 'south'])
  await node.stop()
  const copy = await node.disk.copy()
  node = await startOn(node.disk)
  await deliver('a', ['north', 'north', 'south'])
  await node.stop()
  // This is the row of a sink that was killed right after its last write.
  await database.run('update samsa_connect_offsets set from_offset = 2, to_offset = 5 where topic_partition = 0')
  await recover(copy)
  node = await startOn(copy)
  await deliver('b', range(40).map(String))
  await deliver('a', ['north', 'south'])
})
