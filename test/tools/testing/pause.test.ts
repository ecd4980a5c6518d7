/** Tests which nodes a pause affects, and when it ends. */
import t from 'tap'
import { apiVersions } from '../../../lib/protocol/schemas/18-api-versions.ts'
import { act } from '../../../lib/tools/testing/chaos.ts'
import { TestNodes } from '../../../lib/tools/testing/nodes.ts'
import { until, within } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'

t.test('pausing a stopped node has no effect, and a paused node stays paused until it is resumed', async (t) => {
  const nodes = await TestNodes.create(3, { 'broker.session.timeout.ms': 1000, 'broker.heartbeat.interval.ms': 100 })
  t.teardown(() => nodes.kill())
  await act(nodes, 'kill', '3', {})
  await act(nodes, 'pause', '3', {})
  await act(nodes, 'start', '3', {})
  const wire = await Wire.open(Number(nodes.addresses[2]?.split(':')[1]))
  t.teardown(() => wire.close())
  await within('a node that was down is not paused', wire.request(apiVersions, 0, {}))

  const isFenced = () => nodes.running.get(3)?.quorum.image.brokers.get(1)?.fenced
  await act(nodes, 'pause', '1', {})
  await act(nodes, 'heal', 'all', {})
  await until('the paused node is fenced despite heal', isFenced)
  await act(nodes, 'resume', '1', {})
  await until('the node is unfenced', () => isFenced() === false)
})
