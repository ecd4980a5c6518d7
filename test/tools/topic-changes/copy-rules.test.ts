/** The comparison of the effective configs of a topic and its copy. */
import t from 'tap'
import { topicConfigs } from '../../../lib/config/topic-configs.ts'
import { configDifferences, inheritedBy } from '../../../lib/tools/topic-changes/copy-rules.ts'

const values = Object.fromEntries(
  Object.entries(topicConfigs).flatMap(([name, config]) => (config.hidden ? [] : [[name, config.default]])),
)
const unlimited = '9223372036854775807'
const [difference, before, after] = ['difference', 'before', 'after'].map((kind) => `message.timestamp.${kind}.max.ms`)

function actions(defaults: Record<string, string>, own = {}) {
  const configs = Object.entries(defaults).map(([name, value]) => ({ name, value, source: 'default' }))
  const differences = configDifferences({ own, inherited: inheritedBy({ configs } as never) }, { isNew: true, values })
  return Object.fromEntries(differences.map(({ name, source, action }) => [name, `${action} ${source}`]))
}

t.test('reports every inherited config that differs, and no other', async (t) => {
  t.strictSame(actions(values), {})
  for (const name of [...Object.keys(values), 'vendor.setting'])
    t.strictSame(Object.keys(actions({ ...values, [name]: '12345' })), [name])
  t.strictSame(actions({ 'max.compaction.lag.ms': '5', 'segment.ms': '5' }), {
    'max.compaction.lag.ms': 'set 5',
    'segment.ms': 'keep 5',
  })
})

t.test('translates the timestamp limit of Kafka 2 and 3, but never tightens a limit', async (t) => {
  t.strictSame(actions({ [difference]: unlimited }), { [after]: `set ${unlimited}` })
  t.strictSame(actions({}, { [difference]: '7200000' }), { [before]: 'keep 7200000', [after]: 'set 7200000' })
  t.strictSame(actions({ [difference]: '7200000', [before]: unlimited, [after]: '5' }), {
    [before]: 'keep 7200000',
    [after]: 'keep 5',
  })
})
