/** Log messages about groups. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { silent } from '../fixture.ts'
import { groupsWorld, join, settled } from './groups-world.ts'

t.test('a broker logs when it loads and unloads groups, and when a rebalance ends', async (t) => {
  const lines: string[] = []
  const logger = {
    ...silent,
    info(fields: object, message: string): void {
      if (message.includes('group')) lines.push(`${message} ${JSON.stringify(fields)}`)
    },
  }
  const { w, log } = await groupsWorld({}, { logger })
  t.strictSame(lines, [], 'loading an empty partition is not logged')
  t.equal(await join(w, 1, 'g'), 'NONE')
  assertMatch(t, lines.splice(0), [/^group rebalanced \{"groupId":"g","epoch":1,"members":1,"ms":\d+\}$/])
  w.lead(log, 2)
  await settled()
  assertMatch(t, lines.sort(), [
    /^loaded groups \{"partition":"__consumer_offsets-0","leaderEpoch":\d+,"groups":1,"endOffset":1,"ms":\d+\}$/,
    /^unloaded groups \{"partition":"__consumer_offsets-0","leaderEpoch":\d+,"groups":1,"error":"NOT_COORDINATOR"\}$/,
  ])
})
