/** Topics files as people write them, and what their mistakes are called. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Failure } from '../../../../lib/tools/common/failure.ts'
import { isSameValue } from '../../../../lib/tools/admin/topics-file/config-values.ts'
import { parseTopics } from '../../../../lib/tools/admin/topics-file/parse.ts'
import { readTopicsFiles } from '../../../../lib/tools/admin/topics-file/read-files.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

/** Topics as `orders 12/3 a=b`, with - for what the file leaves open. */
function topicsOf(text: string): readonly string[] {
  const { topics, mistakes } = parseTopics(text)
  if (mistakes.length > 0) throw new Error(mistakes.map((each) => `${each.line}: ${each.text}`).join('\n'))
  return topics.map(({ name, partitions, replicas, configs, isAbsent }) => {
    const texts = Object.entries(configs).map(([key, value]) => `${key}=${value}`)
    return isAbsent ? `${name} absent` : [name, `${partitions ?? '-'}/${replicas ?? '-'}`, ...texts].join(' ')
  })
}

const mistakesOf = (text: string): readonly string[] =>
  parseTopics(text)
    .mistakes.toSorted((a, b) => a.line - b.line)
    .map((each) => `${each.line}: ${each.text}`)

t.test('defaults, settings of a topic, and topics to delete', async (t) => {
  const text = `
# Topics of the shop.
defaults: { partitions: 6, replicas: 3, config: { retention.ms: 1d, max.message.bytes: 1_000_000 } }
topics:
  orders:
    partitions: 12
    config: { cleanup.policy: compact, retention.ms: -1 }   # keeps the last of each key
  payments:
  orders-old: { state: absent }
`
  const wanted = [
    'orders 12/3 retention.ms=-1 max.message.bytes=1000000 cleanup.policy=compact',
    'payments 6/3 retention.ms=86400000 max.message.bytes=1000000',
    'orders-old absent',
  ]
  t.strictSame(topicsOf(text), wanted)
  t.strictSame(topicsOf(`\uFEFF${text.replaceAll('\n', '\r\n')}`), wanted, 'with a byte-order mark and CRLF')
  t.strictSame(topicsOf('topics: {}'), [], 'no topics')
})

t.test('JSON, quoted numbers, anchors, merge keys, lists, several documents', async (t) => {
  t.strictSame(topicsOf('{"topics": {"a": {"partitions": 3, "config": {"retention.ms": 5}}}}'), [
    'a 3/- retention.ms=5',
  ])
  t.strictSame(
    topicsOf(`
defaults: &large { partitions: '12', replicas: "3" }
topics:
  a: *large
  b: { <<: *large, partitions: 24 }
`),
    ['a 12/3', 'b 24/3'],
  )
  t.strictSame(
    topicsOf('topics:\n  a: { config: { cleanup.policy: [compact, delete] } }\n---\n---\ntopics: { b: ~ }\n'),
    ['a -/- cleanup.policy=compact,delete', 'b -/-'],
  )
})

t.test('units where Kafka takes a number', async (t) => {
  const config = (name: string, value: string): string | undefined =>
    parseTopics(`topics: { a: { config: { ${name}: ${value} } } }`).topics[0]?.configs[name]
  for (const [value, ms] of [
    ['7d', 604_800_000],
    ['"7d"', 604_800_000],
    ['12 h', 43_200_000],
    ['1.5h', 5_400_000],
    ['PT10M', 600_000],
    ['250ms', 250],
    ['-1', -1],
  ] as const)
    t.equal(config('retention.ms', value), String(ms), value)
  for (const [value, bytes] of [
    ['1 GiB', 2 ** 30],
    ['64KiB', 65_536],
    ['1GB', 1e9],
    ['500k', 500_000],
    ['1073741824', 2 ** 30],
  ] as const)
    t.equal(config('segment.bytes', value), String(bytes), value)
  t.equal(config('flush.ms', '9223372036854775807'), '9223372036854775807', 'no digit is lost')
  t.equal(config('confluent.value.schema.validation', 'true'), 'true', 'configs of other clusters')
})

t.test('KafkaTopic documents of Strimzi', async (t) => {
  const manifest = (name: string, spec: string, more = ''): string => `
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: ${name}
  labels: { strimzi.io/cluster: main }
${more}
spec:
${spec}
status: { observedGeneration: 4 }
`
  const files = [
    manifest(
      'orders',
      '  partitions: 12\n  replicas: 3\n  config: { retention.ms: 7200000, segment.bytes: 1073741824 }',
    ),
    manifest('kafka-topic-1', '  topicName: Payments.EU\n  partitions: 6'),
    manifest('handmade', '  partitions: 1', '  annotations: { strimzi.io/managed: "false" }'),
    'apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaUser\nmetadata: { name: u }',
  ]
  const wanted = ['orders 12/3 retention.ms=7200000 segment.bytes=1073741824', 'Payments.EU 6/-']
  t.strictSame(topicsOf(files.join('\n---\n')), wanted)
  const list = JSON.stringify({
    kind: 'List',
    items: [{ kind: 'KafkaTopic', metadata: { name: 'a' }, spec: { partitions: 3 } }],
  })
  t.strictSame(topicsOf(list), ['a 3/-'], 'as kubectl prints several')
})

t.test('every mistake names its line and what to write', async (t) => {
  const text = `defaults: { partition: 6, state: absent }
topics:
  orders:
    partitions: six
    replicationFactor: 3
    retention.ms: 7d
    config:
      retention.ms: 7 dayz
      retention_bytes: 1GB
      log.retention.hours: 168
      cleanup.policy: compacted
      min.insync.replicas: two
      segment.ms:
  bad name: { state: gone }
  payments: 12
  orders: { partitions: 3 }
topic: {}
`
  t.strictSame(mistakesOf(text), [
    '1: defaults has no "partition"; write "partitions".',
    '1: defaults has no "state"; it can have partitions, replicas and config.',
    '4: orders: partitions: "six" does not fit. Expected a whole number from 1 to 2147483647.',
    '5: orders has no "replicationFactor"; write "replicas".',
    '6: orders has no "retention.ms"; put it below "config:".',
    '8: orders: retention.ms: "7 dayz" does not fit. Expected a duration, such as 90s, 10m, 2h, 3d or PT10M.',
    '9: orders: there is no config "retention_bytes"; write "retention.bytes".',
    '10: orders: a topic has no "log.retention.hours", which is a config of brokers; write "retention.ms".',
    '11: orders: cleanup.policy: "compacted" does not fit. String must be one of: compact, delete.',
    '12: orders: min.insync.replicas: "two" does not fit. Expected a number, such as 1.',
    '13: orders: segment.ms has no value; write one, or remove the line to leave the config as it is.',
    '14: bad name: state: "gone" does not fit. Write "absent" to delete the topic, or "present".',
    `14: "bad name" cannot be the name of a topic: 'bad name' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'.`,
    '15: payments must be followed by names with their values, such as "partitions: 6".',
    '16: "orders" is already in line 3; remove one of them.',
    '17: a topics file has no "topic"; write "topics".',
  ])
})

t.test('mistakes of YAML itself', async (t) => {
  for (const [text, mistake] of [
    ['topics:\n\ta: {}', '2: a tab indents this line; write spaces.'],
    [
      'topics:\n  a\n  b:\n',
      '2: this does not fit the lines around it; write "name: value", indented like its neighbours.',
    ],
    ['topics:\n  a: { config: { x: "1 } }', '2: a quote is not closed; write it at the end of the text.'],
    ['topics:\n  a: *b', '2: *b has no anchor &b above.'],
    ['', '1: the file has no topics; begin with "topics:".'],
    ['kind: Kafka', '1: the file has no topics; begin with "topics:".'],
    ['- orders', '1: a topics file must be followed by names with their values, such as "topics:".'],
  ] as const)
    t.strictSame(mistakesOf(text), [mistake], text)
})

t.test('several files: all mistakes at once, and no topic twice', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const [a, b] = [join(folder, 'a.yaml'), join(folder, 'b.yaml')]
  await writeFile(a, 'topics:\n  orders: { partitions: 3 }\n')
  await writeFile(b, 'topics:\n  orders:\n  c: { partitions: x }\n')
  const failure = await readTopicsFiles([a, b]).catch((error: unknown) => error)
  t.ok(failure instanceof Failure && failure.exitCode === 2)
  assertMatch(t, failure, {
    message: '2 mistakes, so that no topic is changed:',
    advice: `${b}:2: topic "orders" is already at ${a}:2; remove one.\n${b}:3: c: partitions: "x" does not fit. Expected a whole number from 1 to 2147483647.`,
  })
})

t.test('values are compared as values', async (t) => {
  for (const [a, b] of [
    ['0.50', '0.5'],
    ['.5', '0.5'],
    ['TRUE', 'true'],
    ['compact,delete', 'delete, compact'],
    ['+5', '05'],
  ] as const)
    t.ok(isSameValue(a, b), `${a} is ${b}`)
  t.notOk(isSameValue('9223372036854775807', '9223372036854775806'))
})
