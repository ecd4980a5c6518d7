/** Tests that the charts show the reads of consumers, but not the reads of the web UI. */
import t from 'tap'
import { Consumer } from '../../../lib/client/index.ts'
import { until } from '../../support/waiting.ts'
import { nodeWithHttp } from './node-http.ts'

t.test('only a consumer counts as traffic', async (t) => {
  const { ask, cluster } = await nodeWithHttp(t)
  for (const name of ['viewed', 'consumed']) {
    await ask('POST', '/api/topics', { name, partitions: 1 })
    await ask('POST', `/topics/${name}/records`, 'x')
  }
  await ask('POST', '/api/groups/g/reset', { to: { kind: 'offset', value: 0 }, topic: 'viewed', execute: true })
  for (const path of ['/api/lags', '/api/groups/g', '/api/topics/viewed/records'])
    t.equal((await ask('GET', path)).status, 200)
  await using consumer = new Consumer({
    bootstrapServers: cluster.bootstrap,
    topics: ['consumed'],
    autoOffsetReset: 'earliest',
  })
  await consumer[Symbol.asyncIterator]().next()
  const read = async (query) =>
    (await ask('GET', `/api/traffic${query}`)).json.nodes[0].intervals.reduce(
      (sum, { recordsOut }) => sum + recordsOut,
      0,
    )
  await until('the interval has ended', async () => (await read('?topic=consumed')) > 0)
  t.equal(await read(''), 1)
})
