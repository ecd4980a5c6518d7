/** Tests that the durability level shown by `samsa status` and `samsa up` is derived from the broker configs. */
import t from 'tap'
import { durabilityLevel } from '../../../lib/tools/local-cluster/durability.ts'
import { clientOf } from '../../../lib/tools/local-cluster/node-client.ts'
import { testNode } from '../../node/server/node.ts'
import { assertMatch } from '../../support/assertions.ts'

t.test('reports whether records are flushed before they are acknowledged', async (t) => {
  for (const [configs, level] of [
    [{}, 'pageCache'],
    [{ 'log.flush.interval.messages': '2', 'log.flush.interval.ms': '0' }, 'pageCache'],
    [{ 'log.flush.interval.messages': '1' }, 'flushed'],
    [{ 'log.flush.before.ack': 'true' }, 'flushed'],
  ] as const) {
    const { port, nodeId } = await testNode(t, configs)
    const cluster = clientOf([{ host: '127.0.0.1', port }], 5000)
    t.teardown(() => cluster.close())
    assertMatch(t, await durabilityLevel(cluster, nodeId, 5000), { level }, JSON.stringify(configs))
  }
})
