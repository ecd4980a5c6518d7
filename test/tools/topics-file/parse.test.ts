/** Tests the parsing of topics files, and the error messages for invalid ones. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Failure } from '../../../lib/tools/common/failure.ts'
import { isSameValue } from '../../../lib/tools/topic-changes/config-values.ts'
import { parseTopics } from '../../../lib/tools/topics-file/parse.ts'
import { readTopicsFiles } from '../../../lib/tools/topics-file/read-files.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

/** Formats the parsed topics as `orders 12/3 a=b`, with `-` for a setting that the file omits. */
function topicsOf(text: string): readonly string[] {
  const { topics, mistakes } = parseTopics(text)
  if (mistakes.length > 0) throw new Error(mistakes.map((mistake) => `${mistake.line}: ${mistake.text}`).join('\n'))
  return topics.map(({ name, partitions, replicas, configs, isAbsent }) => {
    const texts = Object.entries(configs).map(([key, value]) => `${key}=${value}`)
    return isAbsent ? `${name} absent` : [name, `${partitions ?? '-'}/${replicas ?? '-'}`, ...texts].join(' ')
  })
}

const mistakesOf = (text: string): readonly string[] =>
  parseTopics(text)
    .mistakes.toSorted((a, b) => a.line - b.line)
    .map((mistake) => `${mistake.line}: ${mistake.text}`)

t.test('parses defaults, per-topic settings, and topics marked as absent', async (t) => {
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
  const expected = [
    'orders 12/3 retention.ms=-1 max.message.bytes=1000000 cleanup.policy=compact',
    'payments 6/3 retention.ms=86400000 max.message.bytes=1000000',
    'orders-old absent',
  ]
  t.strictSame(topicsOf(text), expected)
  t.strictSame(topicsOf(`\uFEFF${text.replaceAll('\n', '\r\n')}`), expected, 'with a byte-order mark and CRLF')
  t.strictSame(topicsOf('topics: {}'), [], 'no topics')
})

t.test('accepts JSON, quoted numbers, anchors, merge keys, lists and multiple documents', async (t) => {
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

t.test('converts durations and sizes with units to numbers', async (t) => {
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
  t.equal(config('confluent.value.schema.validation', 'true'), 'true', 'unknown configs are passed through')
})

t.test('reads Strimzi KafkaTopic resources', async (t) => {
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
  const expected = ['orders 12/3 retention.ms=7200000 segment.bytes=1073741824', 'Payments.EU 6/-']
  t.strictSame(topicsOf(files.join('\n---\n')), expected)
  const list = JSON.stringify({
    kind: 'List',
    items: [{ kind: 'KafkaTopic', metadata: { name: 'a' }, spec: { partitions: 3 } }],
  })
  t.strictSame(topicsOf(list), ['a 3/-'], 'a list, as kubectl prints it')
})

t.test('reports every error with its line number and a suggested fix', async (t) => {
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
    '1: unknown key "partition" in defaults; write "partitions".',
    '1: unknown key "state" in defaults; the allowed keys are partitions, replicas and config.',
    '4: orders: partitions: "six" is not valid. Expected a whole number from 1 to 2147483647.',
    '5: unknown key "replicationFactor" in orders; write "replicas".',
    '6: unknown key "retention.ms" in orders; put it below "config:".',
    '8: orders: retention.ms: "7 dayz" is not valid. Expected a duration, such as 90s, 10m, 2h, 3d or PT10M.',
    '9: orders: there is no config "retention_bytes"; write "retention.bytes".',
    '10: orders: "log.retention.hours" is a broker config, not a topic config; write "retention.ms".',
    '11: orders: cleanup.policy: "compacted" is not valid. String must be one of: compact, delete.',
    '12: orders: min.insync.replicas: "two" is not valid. Expected a number, such as 1.',
    '13: orders: segment.ms has no value; write one, or remove the line to leave the config as it is.',
    '14: bad name: state: "gone" is not valid. Write "absent" to delete the topic, or "present".',
    `14: "bad name" is not a valid topic name: 'bad name' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'.`,
    '15: payments must be followed by key-value pairs, such as "partitions: 6".',
    '16: "orders" is already defined on line 3; remove one of them.',
    '17: unknown key "topic" in a topics file; write "topics".',
  ])
})

t.test('reports YAML syntax errors with their line numbers', async (t) => {
  for (const [text, mistake] of [
    ['topics:\n\ta: {}', '2: this line is indented with a tab; use spaces.'],
    [
      'topics:\n  a\n  b:\n',
      '2: invalid syntax or indentation; write "name: value", indented like the surrounding lines.',
    ],
    ['topics:\n  a: { config: { x: "1 } }', '2: a quoted string is not closed; add the closing quote.'],
    ['topics:\n  a: *b', '2: the alias after "*" has no anchor above.'],
    ['', '1: the file has no topics; begin with "topics:".'],
    ['kind: Kafka', '1: the file has no topics; begin with "topics:".'],
    ['- orders', '1: a topics file must be followed by key-value pairs, such as "topics:".'],
  ] as const)
    t.strictSame(mistakesOf(text), [mistake], text)
})

t.test('reports the errors of several files together, and rejects a topic that is declared twice', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const [a, b] = [join(folder, 'a.yaml'), join(folder, 'b.yaml')]
  await writeFile(a, 'topics:\n  orders: { partitions: 3 }\n')
  await writeFile(b, 'topics:\n  orders:\n  c: { partitions: x }\n')
  const failure = await readTopicsFiles([a, b]).catch((error: unknown) => error)
  t.ok(failure instanceof Failure && failure.exitCode === 2)
  assertMatch(t, failure, {
    message: 'found 2 errors; no topics were changed:',
    advice: `${b}:2: topic "orders" is already declared at ${a}:2; remove one.\n${b}:3: c: partitions: "x" is not valid. Expected a whole number from 1 to 2147483647.`,
  })
})

t.test('treats different spellings of the same config value as equal', async (t) => {
  for (const [a, b] of [
    ['0.50', '0.5'],
    ['.5', '0.5'],
    ['TRUE', 'true'],
    ['compact,delete', 'delete, compact'],
    ['+5', '05'],
    ['0.0005', '5.0E-4'],
    ['10000000', '1.0E7'],
  ] as const)
    t.ok(isSameValue(a, b), `${a} is ${b}`)
  t.notOk(isSameValue('9223372036854775807', '9223372036854775806'))
})
