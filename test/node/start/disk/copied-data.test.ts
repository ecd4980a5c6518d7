/** A copied data directory stores the addresses of its own nodes, and not the original's HTTP addresses. */
import t from 'tap'
import { separateStore } from '../../../../lib/node/start/disk/copied-data.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { decodeRecords } from '../../../../lib/node/quorum/record-codec.ts'
import { MemoryDisk } from '../../../../storage/memory-disk.ts'
import { openStore } from '../../../../storage/open.ts'
import { testNode } from '../../server/node.ts'

t.test('rewrites the node addresses in a copied data directory', async (t) => {
  const original = new MemoryDisk()
  const node = await testNode(t, { 'samsa.http.listener': 'http://127.0.0.1:0' }, { storage: original })
  await node.stop()
  const place = { directory: undefined, ...(await original.copy()) }
  await separateStore(place, {
    clusterId: systemRandom.uuid(),
    nodes: [{ id: node.nodeId, host: 'copy', port: 1, peerPort: 2 }],
    peerListener: 'CONTROLLER',
  })
  const { metadata, close } = await openStore({
    ...place,
    clock: systemClock,
    logger: silentLogger,
    onFailure: (error) => t.fail(error.message),
  }).then((store) => ({ metadata: store.metadata, close: () => store.close() }))
  t.teardown(close)
  const entries = await metadata.read(metadata.startOffset, 1 << 20)
  const endpoints = entries
    .flatMap(({ bytes }) => decodeRecords(bytes))
    .flatMap((record) => (record.type === 'registerBroker' ? record.endpoints : []))
  t.strictSame(endpoints, [{ listener: 'PLAINTEXT', host: 'copy', port: 1 }])
})
