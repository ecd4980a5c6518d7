/** Effective values, their sources, and rejected changes. */
import t from 'tap'
import { brokerConfigProblem, readOnlyBrokerConfigs, topicConfigProblem } from '../../lib/config/changes.ts'
import { define, parseValue } from '../../lib/config/define.ts'
import {
  brokerLayers,
  type BrokerLayers,
  clusterDefaultConfigs,
  effectiveBrokerConfig,
  effectiveBrokerConfigs,
  effectiveGroupConfigs,
  effectiveTopicConfigs,
  topicConfig,
} from '../../lib/config/effective.ts'
import { groupConfigProblem, groupValue } from '../../lib/config/group-overrides.ts'
import { initialSettings, managedTopics } from '../../lib/config/internal-topics.ts'
import { configOf, explicit } from '../../lib/config/resolve.ts'
import { configKey } from '../../lib/node/metadata/image.ts'
import { assertMatch } from '../support/assertions.ts'

const map = (entries: Record<string, string>): Map<string, string> => new Map(Object.entries(entries))

const layers = (parts: {
  broker?: Record<string, string>
  all?: Record<string, string>
  file?: Record<string, string>
}): BrokerLayers => ({
  perBroker: parts.broker === undefined ? undefined : map(parts.broker),
  clusterDefault: parts.all === undefined ? undefined : map(parts.all),
  node: configOf(parts.file ?? {}),
})

t.test('internal topics can be created with any valid config', (t) => {
  const config = configOf({ 'offsets.topic.segment.bytes': '1', 'transaction.state.log.segment.bytes': '1' })
  for (const name of managedTopics) {
    const { configs } = initialSettings(name, config)
    t.equal(topicConfigProblem(new Map(configs.map((one) => [one.name, one.value]))), undefined)
  }
  t.end()
})

t.test('config precedence is topic, per-broker, cluster-wide, config file, then default', (t) => {
  const own = map({ 'max.message.bytes': '1' })
  const broker = { 'message.max.bytes': '2' }
  const all = { 'message.max.bytes': '3' }
  const file = { 'message.max.bytes': '4' }
  const value = (texts: Map<string, string> | undefined, of: BrokerLayers): unknown[] => {
    const [described] = effectiveTopicConfigs(texts, of, ['max.message.bytes'])
    t.equal(String(topicConfig(texts, of)['max.message.bytes']), described?.value)
    return [
      described?.value,
      described?.source,
      described?.synonyms.map(({ name, value, source }) => `${name}=${value} ${source}`),
    ]
  }
  const [b, a, s, d] = [
    'message.max.bytes=2 dynamicBroker',
    'message.max.bytes=3 dynamicDefaultBroker',
    'message.max.bytes=4 staticBroker',
    'message.max.bytes=1048588 default',
  ]
  t.strictSame(value(own, layers({ broker, all, file })), ['1', 'topic', ['max.message.bytes=1 topic', b, a, s, d]])
  t.strictSame(value(undefined, layers({ broker, all, file })), ['2', 'dynamicBroker', [b, a, s, d]])
  t.strictSame(value(undefined, layers({ all, file })), ['3', 'dynamicDefaultBroker', [a, s, d]])
  t.strictSame(value(undefined, layers({ file })), ['4', 'staticBroker', [s, d]])
  t.strictSame(value(undefined, layers({})), ['1048588', 'default', [d]])
  t.end()
})

t.test('hours and minutes convert to ms, the smallest unit takes precedence, and -1 stays unlimited', (t) => {
  const retention = (file: Record<string, string>): unknown => topicConfig(undefined, layers({ file }))['retention.ms']
  t.equal(retention({}), 604_800_000)
  t.equal(retention({ 'log.retention.hours': '24' }), 86_400_000)
  t.equal(retention({ 'log.retention.hours': '24', 'log.retention.minutes': '10' }), 600_000)
  t.equal(retention({ 'log.retention.hours': '24', 'log.retention.minutes': '10', 'log.retention.ms': '5' }), 5)
  t.equal(retention({ 'log.retention.hours': '-1' }), -1)
  const [described] = effectiveTopicConfigs(undefined, layers({ file: { 'log.retention.hours': '24' } }), [
    'retention.ms',
  ])
  assertMatch(t, described, {
    value: '86400000',
    source: 'staticBroker',
    synonyms: [{ name: 'log.retention.hours', value: '24', source: 'staticBroker' }],
  })
  assertMatch(
    t,
    effectiveTopicConfigs(undefined, layers({}), ['retention.ms'])[0],
    { value: '604800000', source: 'default', synonyms: [] },
    'as Kafka: log.retention.ms has no default',
  )
  t.end()
})

t.test("a broker's dynamic configs are read from the metadata image", (t) => {
  const configs = new Map([
    [configKey('broker', '3'), map({ a: '1' })],
    [configKey('broker', ''), map({ b: '2' })],
    [configKey('topic', '3'), map({ c: '3' })],
  ])
  t.strictSame(brokerLayers(configs, 3, configOf()).perBroker, map({ a: '1' }))
  t.strictSame(brokerLayers(configs, 3, configOf()).clusterDefault, map({ b: '2' }))
  t.equal(brokerLayers(configs, 4, configOf()).perBroker, undefined)
  t.end()
})

t.test('dynamic broker configs apply, and are described with their source', (t) => {
  const of = layers({
    broker: { 'message.max.bytes': '7' },
    all: { 'message.max.bytes': '8', 'compression.type': 'lz4' },
    file: { 'num.partitions': '4' },
  })
  const config = effectiveBrokerConfig(of)
  t.equal(config['message.max.bytes'], 7)
  t.equal(config['compression.type'], 'lz4')
  t.equal(config['num.partitions'], 4)
  t.strictSame([...config[explicit].keys()], ['num.partitions'])
  const untouched = layers({})
  t.equal(effectiveBrokerConfig(untouched), untouched.node, 'without dynamic configs nothing is copied')
  const described = effectiveBrokerConfigs(of, [
    'node.id',
    'num.partitions',
    'message.max.bytes',
    'log.retention.ms',
    'nonsense',
  ])
  assertMatch(t, described, [
    { name: 'log.retention.ms', value: null, source: 'default', readOnly: false, synonyms: [] },
    {
      name: 'message.max.bytes',
      value: '7',
      source: 'dynamicBroker',
      readOnly: false,
      type: 'int',
      synonyms: { length: 3 },
    },
    { name: 'node.id', value: '1', source: 'default', readOnly: true },
    { name: 'num.partitions', value: '4', source: 'staticBroker', readOnly: true },
  ])
  t.equal(described.length, 4)
  assertMatch(t, clusterDefaultConfigs(of.clusterDefault), [
    { name: 'compression.type', value: 'lz4', source: 'dynamicDefaultBroker' },
    { name: 'message.max.bytes', value: '8' },
  ])
  t.strictSame(clusterDefaultConfigs(of.clusterDefault, ['log.retention.ms']), [])
  t.end()
})

t.test('stored read-only configs have no effect; unknown configs are described without their value', (t) => {
  const of = layers({ broker: { listeners: 'PLAINTEXT://a:1', plugin: 'secret' }, all: { listeners: 'X://b:1' } })
  t.equal(effectiveBrokerConfig(of).listeners, of.node.listeners)
  assertMatch(t, effectiveBrokerConfigs(of, ['listeners', 'plugin']), [
    { name: 'listeners', value: 'PLAINTEXT://127.0.0.1:9092', source: 'default', synonyms: { length: 1 } },
    { name: 'plugin', value: null, isSensitive: true, source: 'dynamicBroker' },
  ])
  t.strictSame(clusterDefaultConfigs(of.clusterDefault), [])
  t.end()
})

t.test('hidden configs are accepted, but omitted when configs are described', (t) => {
  t.notOk(effectiveTopicConfigs(undefined, layers({})).some(({ name }) => name === 'message.downconversion.enable'))
  t.equal(effectiveTopicConfigs(undefined, layers({})).length, 37)
  t.equal(topicConfigProblem(map({ 'message.downconversion.enable': 'false' })), undefined)
  t.end()
})

t.test("invalid config changes are rejected with Kafka's error messages", (t) => {
  t.equal(topicConfigProblem(map({ 'retention.ms': '5', 'cleanup.policy': 'delete,compact' })), undefined)
  t.equal(topicConfigProblem(map({ 'no.such': '5' })), 'Unknown topic config name: no.such')
  t.equal(
    topicConfigProblem(map({ 'retention.m': '5' })),
    'Unknown topic config name: retention.m; did you mean "retention.ms"?',
  )
  const hints: readonly (readonly [string | undefined, RegExp])[] = [
    [topicConfigProblem(map({ 'log.retention.ms': '5' })), /; did you mean "retention.ms"\?$/],
    [topicConfigProblem(map({ 'log.roll.hours': '5' })), /; did you mean "segment.ms"\?$/],
    [topicConfigProblem(map({ 'num.partitions': '5' })), /; it is a broker config$/],
    [brokerConfigProblem('', map({ 'segment.ms': '5' })), /; did you mean "log.roll.ms"\?$/],
    [brokerConfigProblem('', map({ 'remote.storage.enable': 'true' })), /; it is a topic config$/],
  ]
  for (const [problem, hint] of hints) assertMatch(t, problem, hint)
  t.equal(
    topicConfigProblem(map({ 'retention.ms': 'x' })),
    'Invalid value x for configuration retention.ms: Not a number of type LONG',
  )
  t.equal(
    topicConfigProblem(map({ 'retention.ms': '-2' })),
    'Invalid value -2 for configuration retention.ms: Value must be at least -1',
  )
  t.equal(
    topicConfigProblem(map({ 'cleanup.policy': 'destroy' })),
    'Invalid value destroy for configuration cleanup.policy: String must be one of: compact, delete',
  )
  t.equal(
    topicConfigProblem(map({ 'cleanup.policy': 'COMPACT' })),
    'Invalid value COMPACT for configuration cleanup.policy: String must be one of: compact, delete',
  )
  assertMatch(t, topicConfigProblem(map({ 'remote.storage.enable': 'true' })), /tiered storage/)
  assertMatch(t, topicConfigProblem(map({ 'min.compaction.lag.ms': '5', 'max.compaction.lag.ms': '4' })), /conflict/)
  t.equal(
    topicConfigProblem(map({ 'local.retention.ms': '20', 'retention.ms': '10' })),
    undefined,
    'as in Kafka with tiered storage disabled',
  )
  assertMatch(t, topicConfigProblem(map({ 'compression.gzip.level': '0' })), /Value must be one of: -1, 1, 2/)
  const throttled = 'leader.replication.throttled.replicas'
  for (const valid of ['*', '0:1', '0:1,1:2', '']) t.equal(topicConfigProblem(map({ [throttled]: valid })), undefined)
  for (const invalid of ['x', '0', '*,0:1']) {
    assertMatch(t, topicConfigProblem(map({ [throttled]: invalid })), /invalid member/)
    const texts = map({ [throttled]: invalid, 'retention.ms': '5' })
    t.equal(topicConfigProblem(texts, map({ [throttled]: invalid })), undefined, 'stored by an earlier release')
  }
  t.equal(brokerConfigProblem('', map({ 'log.cleaner.threads': '1' })), undefined)
  assertMatch(t, brokerConfigProblem('', map({ 'cordoned.log.dirs': '/a' })), /default cluster level/)
  assertMatch(t, brokerConfigProblem('1', map({ 'cordoned.log.dirs': '/a' })), /String must be one of: \*/)
  t.strictSame(readOnlyBrokerConfigs(['listeners', 'max.connections']), ['listeners'])
  t.equal(brokerConfigProblem('1', map({ nonsense: '1' })), undefined, 'unknown names may belong to Kafka plugins')
  assertMatch(t, brokerConfigProblem('1', map({ 'delegation.token.secret.key': 'a' })), /Samsa does not support it/)
  const stored = map({ 'max.connections.per.ip.overrides': 'invalid' })
  const noConnections = map({ 'max.connections.per.ip.overrides': 'invalid', 'max.connections.per.ip': '0' })
  assertMatch(t, brokerConfigProblem('', noConnections, stored), /can be 0 only if/)
  t.equal(
    brokerConfigProblem('1', map({ 'message.max.byte': '1' })),
    'Unknown broker config name: message.max.byte; did you mean "message.max.bytes"?',
  )
  t.end()
})

t.test('numbers outside the range of their type are rejected', (t) => {
  const outcome = (type: 'int' | 'short' | 'long' | 'double', text: string): unknown => {
    const parsed = parseValue(define(type, '0', 'Test.'), text)
    return parsed.problem ?? parsed.value
  }
  t.equal(outcome('int', '2147483647'), 2147483647)
  t.equal(outcome('int', '2147483648'), 'Not a number of type INT')
  t.equal(outcome('short', '-32769'), 'Not a number of type SHORT')
  t.equal(outcome('long', '9223372036854775807'), 2 ** 63)
  t.equal(outcome('long', '9223372036854775808'), 'Not a number of type LONG')
  t.equal(outcome('long', '+5'), 5)
  for (const text of ['', ' ', '1.5', '1e3', '0x10', '٣', '1'.repeat(99)])
    t.equal(outcome('long', text), 'Not a number of type LONG', text)
  for (const text of ['', 'NaN', 'Infinity', 'x']) t.equal(outcome('double', text), 'Not a number of type DOUBLE', text)
  t.equal(outcome('double', '1e-3'), 0.001)
  t.end()
})

t.test("a group config is clamped to the broker's limits, and defaults to the broker's value", (t) => {
  const name = 'consumer.session.timeout.ms'
  const of = layers({ file: { 'group.consumer.session.timeout.ms': '46000' } })
  const described = (own: Map<string, string> | undefined): unknown =>
    effectiveGroupConfigs(own, of, [name]).map(({ value, source, synonyms }) => [value, source, synonyms.length])
  t.strictSame(described(undefined), [['46000', 'staticBroker', 2]])
  t.strictSame(described(map({ [name]: '50000' })), [['50000', 'group', 3]])
  t.equal(effectiveGroupConfigs(undefined, of).length, 21)
  const node = configOf({ 'group.consumer.max.session.timeout.ms': '48000' })
  t.strictSame(
    [undefined, map({ [name]: '47000' }), map({ [name]: '50000' }), map({ [name]: 'x' })].map((own) =>
      groupValue(name, own, node),
    ),
    [45000, 47000, 48000, 45000],
  )
  const problems = [
    { [name]: '47000' },
    { [name]: '48001' },
    { [name]: '44999' },
    { [name]: '-1' },
    { 'consumer.size': '1' },
    { 'consumer.heartbeat.interval.ms': '15000', [name]: '45000' },
  ]
  t.strictSame(
    problems.map((own) => groupConfigProblem(map(own), node)),
    [
      undefined,
      `${name} must be less than or equal to group.consumer.max.session.timeout.ms`,
      `${name} must be greater than or equal to group.consumer.min.session.timeout.ms`,
      `Invalid value -1 for configuration ${name}: Value must be at least 1`,
      'Unknown group config name: consumer.size',
      undefined,
    ],
  )
  const close = configOf({ 'group.consumer.min.session.timeout.ms': '10000' })
  t.equal(
    groupConfigProblem(map({ 'consumer.heartbeat.interval.ms': '15000', [name]: '15000' }), close),
    `${name} must be greater than consumer.heartbeat.interval.ms`,
  )
  t.end()
})

t.test('the default in hours is a synonym only if the config in ms is set, as in Kafka', async (t) => {
  const synonyms = (file) => effectiveTopicConfigs(undefined, layers({ file }), ['retention.ms'])[0].synonyms
  t.strictSame(synonyms({}), [])
  t.strictSame(synonyms({ 'log.retention.ms': '5' }), [
    { name: 'log.retention.ms', value: '5', source: 'staticBroker' },
    { name: 'log.retention.hours', value: '168', source: 'default' },
  ])
})

t.test('a broker describes its id under both names, and only the throttles that are set', async (t) => {
  for (const key of ['node.id', 'broker.id']) {
    const all = effectiveBrokerConfigs({
      ...layers({ all: { 'leader.replication.throttled.rate': '5' } }),
      node: configOf({ [key]: '7' }),
    })
    t.strictSame(
      all.flatMap(({ name, value }) => (/^(node|broker)\.id$|throttled\.rate/.test(name) ? `${name}=${value}` : [])),
      ['broker.id=7', 'leader.replication.throttled.rate=5', 'node.id=7'],
    )
  }
})

t.test("a dynamic change of a listener's keystore is rejected with advice, and without its value", async (t) => {
  t.equal(
    brokerConfigProblem('1', map({ 'listener.name.internal.ssl.keystore.password': 'secret' })),
    'listener.name.internal.ssl.keystore.password can only be set in the config file. To rotate a certificate without a restart, replace its files.',
  )
})
