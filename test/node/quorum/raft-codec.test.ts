/** Raft messages survive a round trip; invalid ones are rejected, and never crash a replica. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import {
  decodeMessage,
  encodeMessage,
  noAttachment,
  raftCodec,
  type Attachment,
} from '../../../lib/node/quorum/raft-codec.ts'
import { message, sint32 } from '../../../lib/common/message.ts'
import { MalformedMessageError, messageCodec } from '../../../lib/node/rpc/message-codec.ts'
import type { Payload } from '../../../lib/node/rpc/types.ts'
import type { Message } from '../../../raft/messages.ts'
import { assertThrows } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'
import { ReplicaWorld, set } from './replica-world.ts'

const seed = chooseSeed()

const leader = { id: 2, directoryId: 'two', address: 'host:2' }
const position = { offset: 7, epoch: 3 }
const snapshot = { endOffset: 2 ** 40, epoch: 2 }
const voterSet = { offset: -1, voters: [leader, { id: 3, directoryId: 'three', address: '' }] }
const entries = {
  from: 7,
  to: 9,
  epochs: [
    { epoch: 3, startOffset: 2 },
    { epoch: 4, startOffset: 8 },
  ],
  voterSets: [{ offset: 8, voters: [leader] }],
}
const bytes = [Buffer.from('one'), Buffer.alloc(0)]

const samples: readonly (readonly [Message, Attachment])[] = [
  [{ type: 'voteRequest', epoch: 4, preVote: true, position }, noAttachment],
  [{ type: 'voteResponse', epoch: 4, leader: undefined, preVote: false, granted: true }, noAttachment],
  [{ type: 'voteResponse', epoch: 4, leader, preVote: true, granted: false }, noAttachment],
  [{ type: 'beginEpochRequest', epoch: 4, leader }, noAttachment],
  [{ type: 'beginEpochResponse', epoch: 4, leader }, noAttachment],
  [{ type: 'endEpochRequest', epoch: 4, successors: [{ id: 3, directoryId: 'three' }] }, noAttachment],
  [{ type: 'fetchRequest', epoch: 4, position, highWatermark: 5 }, noAttachment],
  [
    {
      type: 'fetchResponse',
      epoch: 4,
      leader,
      position,
      result: { kind: 'entries', entries, highWatermark: 0, logEndOffset: 2 ** 50 },
    },
    { kind: 'entries', bytes },
  ],
  [
    {
      type: 'fetchResponse',
      epoch: 4,
      leader,
      position,
      result: {
        kind: 'entries',
        entries: { from: 7, to: 7, epochs: [], voterSets: [] },
        highWatermark: undefined,
        logEndOffset: 7,
      },
    },
    { kind: 'entries', bytes: [] },
  ],
  [
    { type: 'fetchResponse', epoch: 4, leader, position, result: { kind: 'diverging', epoch: 2, endOffset: 5 } },
    noAttachment,
  ],
  [{ type: 'fetchResponse', epoch: 4, leader, position, result: { kind: 'snapshot', snapshot } }, noAttachment],
  [{ type: 'fetchResponse', epoch: 4, leader: undefined, position, result: { kind: 'notLeader' } }, noAttachment],
  [{ type: 'fetchSnapshotRequest', epoch: 4, snapshot, bytePosition: 3 }, noAttachment],
  [
    {
      type: 'fetchSnapshotResponse',
      epoch: 4,
      leader,
      snapshot,
      bytePosition: 3,
      result: { kind: 'chunk', voterSet, sizeBytes: 2, last: true },
    },
    { kind: 'chunk', bytes: Buffer.from('xy'), totalBytes: 5 },
  ],
  [
    { type: 'fetchSnapshotResponse', epoch: 4, leader, snapshot, bytePosition: 3, result: { kind: 'notFound' } },
    noAttachment,
  ],
  [
    {
      type: 'fetchSnapshotResponse',
      epoch: 4,
      leader: undefined,
      snapshot,
      bytePosition: 3,
      result: { kind: 'notLeader' },
    },
    noAttachment,
  ],
]

function plain(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_, one: unknown) => (one instanceof Uint8Array ? Buffer.from(one).toString('hex') : one)),
  )
}

t.test('every message is decoded as it was encoded', async (t) => {
  for (const [message, attached] of samples) {
    for (const to of [
      { id: 5, directoryId: 'five' },
      { id: -3, directoryId: undefined },
    ]) {
      const back = decodeMessage(encodeMessage(to, message, attached))
      // Buffers and arrays of bytes are not strictly equal.
      const bare = (one: Attachment): unknown =>
        one.kind === 'none'
          ? one
          : one.kind === 'entries'
            ? { ...one, bytes: one.bytes.map((piece) => Uint8Array.from(piece)) }
            : { ...one, bytes: Uint8Array.from(one.bytes) }
      t.strictSame(
        plain({ ...back, attached: bare(back.attached) }),
        plain({ to, message, attached: bare(attached), positionId: 0, lineage: [] }),
        message.type,
      )
    }
  }
})

t.test('invalid messages are rejected', async (t) => {
  type Fields = Parameters<typeof raftCodec.encode>[0]
  const header = (body: Fields['body'], toDirectoryId = ''): Uint8Array =>
    raftCodec.encode({ toId: 1, toDirectoryId, epoch: 4, positionId: 0, lineage: [], body })
  const refused = (body: Fields['body'], attachments: readonly Uint8Array[], message: RegExp): void => {
    assertThrows(t, () => decodeMessage({ header: header(body), attachments }), {
      name: 'MalformedMessageError',
      message,
    })
  }
  const epochs = [{ epoch: 4, startOffset: 7 }]
  const answer = (fields: object): Fields['body'] => {
    const entries = { lengths: [3], epochs, voterSets: [], highWatermark: undefined, logEndOffset: 8 }
    return { type: 'fetchResponse', leader, position, result: { kind: 'entries', ...entries, ...fields } }
  }
  const fetch = (from: typeof position): Fields['body'] => ({ type: 'fetchRequest', position: from, highWatermark: 0 })
  const three = [Buffer.from('abc')]
  t.doesNotThrow(() => decodeMessage({ header: header(answer({})), attachments: three }))
  const withoutBody = messageCodec(message({ toId: [1, sint32] })).encode({ toId: 1 })
  assertThrows(t, () => decodeMessage({ header: withoutBody, attachments: [] }), { message: /body is missing/ })
  refused(fetch({ offset: -1, epoch: 0 }), [], /instead of an integer/)
  refused(fetch({ offset: 1, epoch: 0x80000000 }), [], /epoch/)
  refused(answer({ lengths: [4] }), three, /attachment of 3/)
  refused(answer({}), [...three, ...three], /more than one/)
  refused(answer({ epochs: [] }), three, /without epochs/)
  refused(answer({ epochs: [{ epoch: 4, startOffset: 8 }] }), three, /without epochs/)
  refused(answer({ epochs: [{ epoch: 2, startOffset: 7 }] }), three, /out of order/)
  refused(answer({ epochs: [{ epoch: 5, startOffset: 7 }] }), three, /out of order/)
  refused(answer({ voterSets: [{ offset: 8, voters: [] }] }), three, /outside the entries/)
  refused(answer({ voterSets: [{ offset: 7, voters: [leader, leader] }] }), three, /same id/)
  const chunk = { kind: 'chunk', voterSet, totalBytes: 2 } as const
  refused(
    { type: 'fetchSnapshotResponse', leader, snapshot, bytePosition: 0, result: chunk },
    three,
    /of a snapshot of 2/,
  )
  refused({ type: 'fetchSnapshotRequest', snapshot: { endOffset: 0, epoch: 0 }, bytePosition: 0 }, [], /empty snapshot/)
  refused({ type: 'beginEpochRequest', leader: { ...leader, directoryId: '' } }, [], /without a directory/)
  refused({ type: 'beginEpochRequest', leader: { ...leader, id: -1 } }, [], /replica with id -1/)
  refused({ type: 'beginEpochRequest', leader: { ...leader, directoryId: 'x'.repeat(301) } }, [], /301 characters/)
  refused(answer({ voterSets: [{ offset: -2, voters: [] }] }), three, /voters at -2/)
  refused({ type: 'fetchSnapshotResponse', leader, snapshot, bytePosition: 0, result: chunk }, [], /bytes up to 0/)
  refused(fetch(position), three, /unexpected attachment/)
  assertThrows(t, () => decodeMessage({ header: header(fetch(position), 'x'.repeat(301)), attachments: [] }), {
    message: /301 characters/,
  })
  assertThrows(t, () => decodeMessage({ header: Buffer.from([0xff, 0xff]), attachments: [] }), MalformedMessageError)
})

t.test('the largest epoch, the longest name and node id 0 are valid', async (t) => {
  const name = 'x'.repeat(300)
  const sent = { type: 'beginEpochRequest', epoch: 0x7fffffff, leader: { id: 0, directoryId: name, address: name } }
  t.strictSame(plain(decodeMessage(encodeMessage(leader, sent, noAttachment)).message), sent)
})

t.test('a single entry is attached without a copy', async (t) => {
  const [sent] = samples.find(([, { kind }]) => kind === 'entries')
  t.equal(encodeMessage(leader, sent, { kind: 'entries', bytes: [bytes[0]] }).attachments[0], bytes[0])
})

t.test('each later epoch and each voter set must start at a separate entry, in ascending order', async (t) => {
  const offsets = [5, 6, 7, 8, 9, 10]
  const choices = { first: offsets, second: offsets, field: ['epochs', 'voterSets'] }
  await checkCombinations(t, choices, ({ first, second, field }) => {
    const lists = {
      epochs: [first, second].map((startOffset, i) => ({ epoch: 3 + i, startOffset })),
      voterSets: [first, second].map((offset) => ({ offset, voters: [] })),
    }
    const result = { kind: 'entries', entries: { ...entries, to: 10, [field]: lists[field] }, logEndOffset: 10 }
    const sent = { type: 'fetchResponse', epoch: 4, leader, position, result }
    let isValid = true
    try {
      decodeMessage(encodeMessage(leader, sent, { kind: 'entries', bytes: Array(3).fill(bytes[0]) }))
    } catch (error) {
      if (!(error instanceof MalformedMessageError)) throw error
      isValid = false
    }
    // The entries have the offsets 7 to 9.
    const isOrdered = field === 'epochs' ? first <= 7 && second > 7 : first >= 7 && second > first
    deepStrictEqual(isValid, isOrdered && second <= 9)
  })
})

/** A corrupted message, similar enough to a valid message that it is sometimes accepted. */
function corruptedMessage(random: Seeded): Payload {
  const [message, attached] = random.pick(samples)
  const small = (): number => random.pick([0, 1, 2, 3, 7, 30, 31, 32, 100, 2 ** 31, 2 ** 52])
  const warp = (value: unknown, key = ''): unknown => {
    if (typeof value === 'number' && random.below(3) === 0)
      return key === 'id' ? random.below(4) : key === 'epoch' ? random.below(6) : small()
    if (Array.isArray(value)) return value.map((one) => warp(one))
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, warp(one, name)]))
  }
  const { header, attachments } = encodeMessage(
    { id: random.pick([1, 2, 3, -2]), directoryId: undefined },
    warp(message) as Message,
    attached,
  )
  if (random.below(4) > 0) return { header, attachments }
  const broken = Uint8Array.from(header)
  for (let i = 0; i < 3; i++) broken[random.below(broken.length)] = random.below(256)
  return { header: broken.subarray(0, random.below(3) === 0 ? random.below(broken.length) : undefined), attachments }
}

t.test('corrupted messages never crash a replica', async (t) => {
  const random = seeded(seed)
  let warnings = 0
  for (let round = 0; round < 8; round++) {
    const world = new ReplicaWorld(seed + round, { snapshotBytes: 500 })
    await world.form(3)
    const leading = await world.leader()
    for (let i = 0; i < 30; i++) {
      const done = set(leading, `k${i}`)
      await world.clock.until('a commit', () => leading.image.endOffset > 1 + i)
      await done
    }
    for (let i = 0; i < 400; i++) {
      const { self, replica } = random.pick(world.running)
      const sender = world.node(1 + ((self.id + random.below(2)) % 3)).self
      const from = {
        nodeId: random.below(5) === 0 ? 9 : sender.id,
        directoryId: random.below(5) === 0 ? 'nine' : sender.directoryId,
        incarnationId: 'i',
      }
      replica?.message(from, corruptedMessage(random))
      if (i % 10 === 0) await world.clock.pass(random.below(40))
    }
    t.strictSame([...world.nodes.values()].flatMap(({ failures }) => failures).map(String), [], `round ${round}`)
    warnings += world.warnings.length
  }
  t.ok(warnings > 0, 'some messages are dropped with a warning')
})
