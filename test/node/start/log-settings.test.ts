/** Partition flush settings, derived from topic, cluster and node configs. */
import t from 'tap'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { logSettings } from '../../../lib/node/start/settings.ts'

/**
 * Returns the flush settings of topic `a`. `file` is the node's static config; `cluster` and `topic` are dynamic
 * configs.
 */
function flushing(
  file: Partial<Record<BrokerConfigName, string>>,
  cluster: Readonly<Record<string, string>> = {},
  topic: Readonly<Record<string, string>> = {},
): readonly [number, number] {
  const records = [
    ['broker', '', cluster],
    ['topic', 'a', topic],
  ] as const
  const { image } = replay(emptyImage, [
    {
      epoch: 1,
      records: records.flatMap(([resourceType, resourceName, configs]) =>
        Object.entries(configs).map(
          ([name, value]) => ({ type: 'config', resourceType, resourceName, name, value }) as const,
        ),
      ),
    },
  ])
  const { flushMessages, flushMs } = logSettings(1, configOf(file))('a', image)
  return [flushMessages, flushMs]
}

t.test('flush settings come from the topic, then the cluster, then the config file', async (t) => {
  const never = Infinity
  t.strictSame(flushing({}), [never, never])
  t.strictSame(flushing({ 'log.flush.interval.messages': '1000', 'log.flush.interval.ms': '500' }), [1000, 500])
  t.strictSame(
    flushing(
      { 'log.flush.interval.messages': '1000' },
      { 'log.flush.interval.messages': '10', 'log.flush.interval.ms': '70' },
    ),
    [10, 70],
  )
  t.strictSame(
    flushing({}, { 'log.flush.interval.messages': '10' }, { 'flush.messages': '1', 'flush.ms': '0' }),
    [1, 0],
  )
  t.strictSame(flushing({ 'log.flush.scheduler.interval.ms': '3000' }), [never, 3000], 'replaces log.flush.interval.ms')
  t.strictSame(
    flushing({ 'log.flush.scheduler.interval.ms': '3000' }, {}, { 'flush.ms': '1' }),
    [never, 3000],
    'and is the shortest interval',
  )
  t.strictSame(
    flushing({ 'log.flush.before.ack': 'true' }, {}, { 'flush.messages': '9', 'flush.ms': '0' }),
    [1, never],
    'log.flush.before.ack overrides topic configs',
  )
})
