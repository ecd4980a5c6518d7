/** Tests the search that starts with the newest records. */
import t from 'tap'
import { Producer } from '../../../lib/client/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { eventsUntil, nodeWithHttp } from './node-http.ts'

t.test('finds the newest matches first, finds each match once, and continues with new records', async (t) => {
  const { url, ask, cluster } = await nodeWithHttp(t)
  await ask('POST', '/api/topics', { name: 'orders', partitions: 2 })
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap })
  const numbers = range(3000)
  await producer.send(
    'orders',
    numbers.map((n) => ({ value: `{"n":${n}}`, partition: n < 10 ? 1 : 0 })),
  )
  const search = async (where: string) => {
    const found: number[] = []
    const end = await eventsUntil(
      `${url}/api/topics/orders/search?where=${encodeURIComponent(where)}`,
      (event, data) => {
        if (event === 'message') found.push(JSON.parse(data['value']).n)
        return event === 'end' ? data : undefined
      },
    )
    return { found, end }
  }
  const { found, end } = await search('n = 20 or n = 2000 or n = 2999')
  t.strictSame(found, [2999, 2000, 20])
  assertMatch(t, end, { read: 3000, found: 3, total: 3000, done: true })
  const all = await search('n >= 0')
  t.equal(all.end['found'], 3000, 'all matches are counted')
  t.strictSame(
    all.found.sort((a, b) => a - b),
    numbers.filter((n) => n < 10 || n >= 1750),
    'only the newest blocks are sent',
  )
  await producer.send('orders', { value: 'new', partition: 1 })
  assertMatch(t, (await ask('GET', `/api/topics/orders/records?after=${end['newer']}`)).json, {
    records: [{ value: 'new' }],
  })
})
