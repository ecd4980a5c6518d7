/** New kinds of records are not written until every node can read them. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import { entryVersionOf } from '../../../lib/node/metadata/entry-version.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { NodeVersions } from '../../../lib/node/quorum/node-versions.ts'
import { metadataEntryVersion } from '../../../lib/node/rpc/metadata-entry.ts'
import { assertThrows, containing } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { refusalOf } from '../controller/cluster.ts'
import { brokerRecord } from '../metadata/plain-records.ts'
import { randomAcl } from '../metadata/security.ts'
import { seeded } from '../../support/seed.ts'

const acl: MetadataRecord = { type: 'acl', ...randomAcl(seeded(1)) }
const broker = (id: number, fenced = false) =>
  brokerRecord(id, { incarnationId: `i${id}`, directoryId: `d${id}`, fenced })
const after = (image: MetadataImage, ...records: MetadataRecord[]): MetadataImage =>
  replay(image, [{ epoch: 1, records }]).image
const peer = (nodeId: number, metadataVersion?: number) => ({
  nodeId,
  directoryId: `d${nodeId}`,
  incarnationId: `i${nodeId}`,
  metadataVersion,
})

function controllerOne() {
  const peers = new Map()
  return {
    versions: new NodeVersions(1, peers),
    connected: (identity) => peers.set(identity.nodeId, identity),
    disconnected: (nodeId) => peers.delete(nodeId),
  }
}

t.test('creating an ACL requires all nodes to be connected and upgraded', (t) => {
  const { versions, connected, disconnected } = controllerOne()
  const image = after(emptyImage, broker(1), broker(2), broker(3))
  const version = entryVersionOf([acl])
  t.equal(version, metadataEntryVersion)
  const refused = (why: RegExp): void =>
    void assertThrows(t, () => versions.require([acl], image), { error: 'UNSUPPORTED_VERSION', message: why })
  connected(peer(2, version))
  refused(/node 3 is not connected/)
  connected(peer(3))
  refused(/release of node 3 does not support/)
  t.doesNotThrow(() => versions.require([broker(4)], image), 'other records have no such requirement')
  disconnected(3)
  connected(peer(3, version))
  t.doesNotThrow(() => versions.require([acl], image))
  connected(peer(4))
  refused(/release of node 4/)
  disconnected(4)
  disconnected(3)
  refused(/node 3 is not connected/)
  t.doesNotThrow(() => versions.require([acl], after(image, acl)), 'the log has an ACL already')
  t.end()
})

t.test('a broker without transaction support cannot join a cluster that uses transactions', (t) => {
  const { versions, connected } = controllerOne()
  const image = after(emptyImage, broker(1), broker(2, true), broker(3))
  const enabled = after(image, { type: 'featureLevel', name: 'transaction.version', level: 2 })
  const created = after(image, { type: 'topic', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', name: '__transaction_state' })
  for (const id of [2, 3, 4]) connected(peer(id))
  for (const id of [2, 3, 4]) t.doesNotThrow(() => versions.admit(id, image), 'the cluster has none yet')
  for (const cluster of [enabled, created]) {
    for (const id of [2, 4])
      assertThrows(t, () => versions.admit(id, cluster), {
        error: 'UNSUPPORTED_VERSION',
        message: containing(`Node ${id} runs a release that does not support transactions`),
      })
    t.doesNotThrow(() => versions.admit(3, cluster), 'it is active, so it must be fenced first')
    t.doesNotThrow(() => versions.admit(1, cluster), 'this node')
  }
  connected(peer(2, metadataEntryVersion))
  t.doesNotThrow(() => versions.admit(2, created), 'upgraded')
  t.end()
})

t.test('share groups can be enabled only after all nodes are upgraded, and then exclude earlier releases', (t) => {
  const { versions, connected } = controllerOne()
  const image = after(emptyImage, broker(1), broker(2), broker(3, true))
  const enable: MetadataRecord = { type: 'featureLevel', name: 'share.version', level: 2 }
  const connect = (id: number, hasShareGroups: boolean) => connected({ ...peer(id, 3), hasShareGroups })
  connect(2, true)
  assertThrows(t, () => versions.require([enable], image), { message: /node 3 is not connected/ })
  connect(3, false)
  assertThrows(t, () => versions.require([enable], image), { message: /node 3 does not support share groups/ })
  t.doesNotThrow(() => versions.admit(3, image))
  assertThrows(t, () => versions.admit(3, after(image, enable)), { message: /Node 3 .* does not support share groups/ })
  connect(3, true)
  t.doesNotThrow(() => versions.require([enable], image))
  t.doesNotThrow(() => versions.admit(3, after(image, enable)))
  t.end()
})

t.test('streams groups can be enabled only after all nodes are upgraded', async (t) => {
  const { versions, connected } = controllerOne()
  const image = after(emptyImage, broker(1), broker(2))
  const enable: MetadataRecord = { type: 'featureLevel', name: 'streams.version', level: 1 }
  connected({ ...peer(2, 3), hasStreamsGroups: false })
  assertThrows(t, () => versions.require([enable], image), { message: /node 2 does not support streams groups/ })
  connected({ ...peer(2, 3), hasStreamsGroups: true })
  t.doesNotThrow(() => versions.require([enable], image))
})

t.test('the store upgrade can be finalized only after all nodes are upgraded', (t) => {
  const { versions, connected } = controllerOne()
  const image = after(emptyImage, broker(1), broker(2, true))
  const finalize: MetadataRecord = { type: 'featureLevel', name: 'samsa.store.version', level: 1 }
  assertThrows(t, () => versions.require([finalize], image), { message: /node 2 is not connected/ })
  connected({ ...peer(2, 3), hasSegmentFiles: false })
  assertThrows(t, () => versions.require([finalize], image), { message: /node 2 does not support store format 4/ })
  t.doesNotThrow(() => versions.admit(2, after(image, finalize)), 'a node can be downgraded with an empty directory')
  connected({ ...peer(2, 3), hasSegmentFiles: true })
  t.doesNotThrow(() => versions.require([finalize], image))
  t.end()
})

t.test('only a record that enables a disabled feature requires all voters to be connected', async (t) => {
  const voters = [1, 2].map((id) => ({ id, directoryId: `d${id}`, address: '' }))
  const choices = {
    before: [0, 1],
    type: ['featureLevel', 'topic'],
    name: ['share.version', 'other'],
    level: [0, 1],
    isConnected: booleans,
  }
  await checkCombinations(t, choices, ({ before, isConnected, ...record }) => {
    const image = after(
      emptyImage,
      { type: 'voters', voters },
      { type: 'featureLevel', name: 'share.version', level: before },
    )
    const { versions, connected } = controllerOne()
    if (isConnected) connected(peer(2, 3))
    const enables = before === 0 && record.type === 'featureLevel' && record.name !== 'other' && record.level === 1
    deepStrictEqual(
      refusalOf(() => versions.require([{ type: 'noOp' }, record], image)),
      enables && !isConnected ? 'UNSUPPORTED_VERSION' : '',
    )
  })
})
