/** Handshakes between nodes. */
import t from 'tap'
import {
  decodeHello,
  decodeRefusal,
  decodeRejection,
  encodeHello,
  encodeRefusal,
  encodeRejection,
  type Hello,
  checkHello,
  sanitize,
} from '../../../lib/node/rpc/handshake.ts'
import { metadataEntryVersion } from '../../../lib/node/rpc/metadata-entry.ts'
import type { LocalPeer } from '../../../lib/node/rpc/deps.ts'
import { assertMatch } from '../../support/assertions.ts'

const uuid = (letter: string): string => letter.repeat(22)
const local: LocalPeer = {
  nodeId: 1,
  clusterId: uuid('c'),
  directoryId: uuid('d'),
  incarnationId: uuid('i'),
  release: '0.1.0',
}
const other: LocalPeer = { ...local, nodeId: 2, directoryId: uuid('e'), incarnationId: uuid('j') }

function hello(as: Partial<LocalPeer> = {}, wanted?: number, versions?: { oldest: number; newest: number }): Hello {
  const read = decodeHello(encodeHello({ ...other, ...as }, wanted, { versions }))
  if (read === undefined) throw new Error('no hello')
  return read
}

t.test("the peer handshake's hello message carries the node's identity", (t) => {
  t.strictSame(hello({ nodeId: 7, release: '1.2.3' }, 1), {
    oldestVersion: 1,
    newestVersion: 1,
    clusterId: uuid('c'),
    release: '1.2.3',
    wantedNodeId: 1,
    history: undefined,
    channel: undefined,
    services: [
      'raft',
      'controller',
      'replica',
      'transaction',
      'share',
      'leadership',
      'repair',
      'diagnostics',
      'relay',
      'applied',
      'batches',
    ],
    peer: {
      nodeId: 7,
      directoryId: uuid('e'),
      incarnationId: uuid('j'),
      metadataVersion: metadataEntryVersion,
      hasShareGroups: true,
      hasStreamsGroups: true,
      hasSegmentFiles: true,
      checksAccess: true,
    },
  })
  t.equal(hello({}, 0).wantedNodeId, 0, 'the expected node id may be 0')
  t.equal(hello().wantedNodeId, undefined)
  t.end()
})

t.test('accepts compatible peers and rejects incompatible peers', (t) => {
  const table: readonly [title: string, said: Hello, wanted: number | undefined, verdict: object | RegExp][] = [
    ['another node of the cluster', hello(), undefined, { version: 1 }],
    ['the expected node', hello(), 2, { version: 1 }],
    ['the peer expected this node', hello({}, 1), undefined, { version: 1 }],
    [
      'a later release that still supports this version',
      hello({}, 1, { oldest: 1, newest: 4 }),
      undefined,
      { version: 1 },
    ],
    [
      'a later release that does not',
      hello({ release: '3.0.0' }, 1, { oldest: 2, newest: 4 }),
      undefined,
      /version .*1 to 1 \(release 0\.1\.0\), node 2 2 to 4 \(release 3\.0\.0\)/,
    ],
    ['another cluster', hello({ clusterId: uuid('x') }), undefined, /cluster .*cluster c{22}, node 2 to cluster x{22}/],
    ['the peer expected another node', hello({}, 5), undefined, /node .*belongs to node 1, not node 5/],
    ['this node expected another peer', hello(), 3, /node .*belongs to node 2, not node 3/],
    ['the node itself', hello(local, 1), undefined, /self .*itself/],
    [
      'another directory with the same node id',
      hello({ nodeId: 1 }),
      undefined,
      /node .*two nodes have id 1: .*d{22}.*e{22}/,
    ],
  ]
  for (const [title, said, wanted, expected] of table) {
    const verdict = checkHello(local, said, wanted)
    if (expected instanceof RegExp)
      assertMatch(t, 'reason' in verdict ? `${verdict.kind} ${verdict.reason}` : verdict, expected, title)
    else t.strictSame(verdict, expected, title)
  }
  t.end()
})

t.test('rejects invalid hello messages in the peer handshake', (t) => {
  for (const as of [
    { nodeId: -1 },
    { clusterId: 'short' },
    { directoryId: '__proto__' },
    { incarnationId: `${uuid('i')}x` },
  ]) {
    t.equal(decodeHello(encodeHello({ ...other, ...as }, undefined)), undefined, JSON.stringify(as))
  }
  for (const versions of [
    { oldest: 0, newest: 1 },
    { oldest: 3, newest: 2 },
  ]) {
    t.equal(decodeHello(encodeHello(other, undefined, { versions })), undefined, JSON.stringify(versions))
  }
  t.equal(decodeHello(Buffer.from('GET / HTTP/1.1')), undefined)
  t.equal(decodeHello(new Uint8Array(0)), undefined)
  t.end()
})

t.test('text from peers is truncated and sanitized', (t) => {
  t.equal(sanitize('a\u001b[31mb\nc'), 'a [31mb c')
  t.equal(sanitize('x'.repeat(100_000)).length, 500)
  t.strictSame(decodeRejection(encodeRejection({ kind: 'version', reason: 'a\nb' })), {
    kind: 'version',
    reason: 'a b',
  })
  t.strictSame(decodeRefusal(encodeRefusal({ kind: 'busy', reason: 'much' })), { kind: 'busy', reason: 'much' })
  t.equal(decodeRejection(Buffer.from([0xff, 0xff])).kind, 'other')
  t.equal(decodeRefusal(Buffer.from([0xff, 0xff])).kind, 'failed')
  t.end()
})
