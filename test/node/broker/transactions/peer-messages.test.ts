/** Tests transaction requests between nodes, which may run different releases. */
import t from 'tap'
import { MessageOrder } from '../../../../lib/node/broker/transactions/message-order.ts'
import {
  decodeErrors,
  decodePeerRequest,
  encodeErrors,
  encodePeerRequest,
  type PeerRequest,
} from '../../../../lib/node/broker/transactions/peer-messages.ts'
import { PeerError, type PeerErrorKind } from '../../../../lib/node/rpc/types.ts'
import { heldBroker, liveBroker } from '../fixture.ts'
import { assertThrows } from '../../../support/assertions.ts'

t.test('transaction marker requests include the partition leader epoch known to the sender', (t) => {
  const orders = { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 3 }
  const request = (leaderEpoch: number): PeerRequest => ({
    kind: 'markers',
    sender: 1,
    startedMs: 5,
    number: 7,
    markers: [
      {
        producerId: 1,
        producerEpoch: 2,
        coordinatorEpoch: 3,
        outcome: 'commit',
        transactionVersion: 0,
        partitions: [{ ...orders, leaderEpoch }],
      },
    ],
  })
  const encoded = encodePeerRequest(request(4))
  t.strictSame(decodePeerRequest(encoded), request(4))
  const withoutEpoch = encodePeerRequest(request(-1))
  t.equal(withoutEpoch.header.length, encoded.header.length - 6, 'a tagged field, which older releases skip')
  t.strictSame(decodePeerRequest(withoutEpoch), request(-1))
  t.end()
})

t.test('out-of-order marker requests are rejected, even from a sender that has since restarted', (t) => {
  const order = new MessageOrder()
  const accepts = (startedMs: number, number: number): boolean => order.accepts({ sender: 1, startedMs, number })
  t.ok(accepts(100, 5))
  t.notOk(accepts(100, 4))
  t.ok(accepts(200, 0), 'started again')
  t.notOk(accepts(100, 4))
  t.ok(accepts(200, 1))
  t.end()
})

t.test('transactions are available once every live broker supports them', async (t) => {
  let third: PeerErrorKind | undefined = 'failed'
  const { broker, quorum } = await heldBroker({
    askNode: async (nodeId) => {
      if (nodeId === 3 && third !== undefined) throw new PeerError(third, 'there is no service 4')
      return encodeErrors([])
    },
  })
  const isKnown = (): Promise<boolean> => broker.transactions.isKnownEverywhere()
  t.notOk(await isKnown(), 'an older release')
  third = 'unreachable'
  t.notOk(await isKnown(), 'about to be fenced, or back soon')
  quorum.putBrokers(liveBroker(3, { fenced: true }))
  t.ok(await isKnown(), 'dead')
  third = 'failed'
  t.notOk(await isKnown(), 'an older release that is not unfenced yet')
  third = undefined
  t.ok(await isKnown())
  await broker.close()
})

t.test('the order of the last 1,000 senders is remembered', async (t) => {
  const order = new MessageOrder()
  const accepts = (sender, number) => order.accepts({ sender, startedMs: 0, number })
  for (let sender = 0; sender < 1000; sender++) accepts(sender, 5)
  accepts(0, 6)
  accepts(1000, 5)
  t.strictSame([accepts(0, 4), accepts(2, 4), accepts(1, 4)], [false, false, true])
})

t.test('pings and joins keep their encoding, and unknown requests and incomplete responses are rejected', async (t) => {
  const partitions = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 3 }]
  const joins = ['add', 'verify'].map((how) => ({
    transactionalId: 'x',
    producerId: 1,
    producerEpoch: 2,
    partitions,
    how,
  }))
  const encoded = encodePeerRequest({ kind: 'join', joins })
  t.strictSame([decodePeerRequest(encoded), encoded.attachments], [{ kind: 'join', joins }, []])
  t.strictSame(encodePeerRequest({ kind: 'ping' }), { header: Buffer.of(0), attachments: [] })
  assertThrows(t, () => decodePeerRequest({ header: Buffer.of(3) }), /unknown request 3/)
  assertThrows(t, () => decodeErrors(encodeErrors(['NONE']), 2), /1 errors for 2 partitions/)
})
