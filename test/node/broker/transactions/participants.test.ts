/** A broker forwards joins to the transaction coordinator on another node. */
import t from 'tap'
import { Participants, type ParticipantsDeps } from '../../../../lib/node/broker/transactions/participants.ts'
import { partition } from '../../../storage/stores.ts'

t.test(
  'requests to add partitions to transactions are batched per event loop turn, and are never resent',
  async (t) => {
    const messages: string[][] = []
    const ask: ParticipantsDeps['ask'] = async (_nodeId, joins) => {
      messages.push(joins.map(({ transactionalId }) => transactionalId))
      return joins.map(() => 'NONE')
    }
    const coordinator = { coordinatorOf: () => ({ error: 'NONE', nodeId: 2 }) }
    const participants = new Participants({ nodeId: 1, coordinator, ask } as unknown as ParticipantsDeps)
    const join = (transactionalId: string) => participants.join(transactionalId, 7, 0, [partition(1)], 'add')
    await Promise.all([join('a'), join('b')])
    await join('c')
    t.strictSame(messages, [['a', 'b'], ['c']])
  },
)
