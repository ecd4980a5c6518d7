/** Tests clients that get their metadata through another client, as the readers of the HTTP API do. */
import t from 'tap'
import { Cluster } from '../../lib/client/cluster.ts'
import { range } from '../support/range.ts'
import { FakeCluster } from './fake-cluster.ts'

t.test('concurrent lookups of a topic share one request, and a later lookup sees a new leader', async (t) => {
  const fake = new FakeCluster(3)
  const [partition] = fake.addTopic('a', 1)
  fake.addTopic('b', 1)[0].leader = 2
  const source = fake.client()
  const readers = range(4).map(() => new Cluster(source.options, source.deps, source))
  const leaders = () => Promise.all(readers.map((reader, at) => reader.leaderOf('ab'[at % 2], 0)))
  t.strictSame(await leaders(), [1, 2, 1, 2])
  t.equal(fake.requests.filter(({ api }) => api === 'Metadata').length, 2)
  partition.leader = 3
  t.equal((await readers[0].metadata(['a'])).topics[0].partitions[0].leader, 3)
})
