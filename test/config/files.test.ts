/** Config files: parsing, validation and error messages. */
import t from 'tap'
import { auditConfig, auditStoredConfigs } from '../../lib/config/audit.ts'
import { decodeTextFile } from '../../lib/common/text-file.ts'
import { parseProperties } from '../../lib/config/parse.ts'
import { parseYaml } from '../../lib/config/parse-yaml.ts'
import {
  type BrokerConfig,
  ConfigError,
  configOf,
  dataDirOf,
  explicit,
  listenersOf,
  nodeIdOf,
  resolveConfig,
} from '../../lib/config/resolve.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'

const texts = (entries: ReadonlyMap<string, { readonly value: string }>): Record<string, string> =>
  Object.fromEntries([...entries].map(([key, { value }]) => [key, value]))

function problems(run: () => BrokerConfig): readonly string[] {
  try {
    run()
    return []
  } catch (error) {
    if (error instanceof ConfigError) return error.problems
    throw error
  }
}

const fromProperties = (text: string): BrokerConfig => resolveConfig(parseProperties('server.properties', text).entries)

t.test('durations and sizes can be written with units', (t) => {
  const config = fromProperties('log.retention.ms=7d\nlog.segment.bytes=256 MiB\noffsets.retention.minutes=14d')
  t.equal(config['log.retention.ms'], 604_800_000)
  t.equal(config['log.segment.bytes'], 268_435_456)
  t.equal(config['offsets.retention.minutes'], 20_160)
  t.equal(config[explicit].get('log.retention.ms'), '604800000', 'nodes and clients see the number')
  assertMatch(
    t,
    problems(() => fromProperties('log.retention.hours=90m')),
    ['server.properties:1: Invalid value 90m for configuration log.retention.hours: Not a number of type INT'],
  )
  t.end()
})

t.test('properties files support comments, separators, continuation lines and escapes', (t) => {
  const text = [
    '# comment',
    '! another',
    '',
    '  node.id = 3',
    'broker.rack:a\\ b',
    'log.dir   /x\\\\y',
    'listeners=PLAINTEXT://:9092,\\',
    '   CONTROLLER://:9093',
    'a\\=b=c',
    'unicode=\\u00e9\\t!',
    'empty=',
    'novalue',
    'tail = x  ',
    'odd=a\\\\',
  ].join('\r\n')
  const { entries, problems } = parseProperties('f', text)
  t.strictSame(texts(entries), {
    'node.id': '3',
    'broker.rack': 'a b',
    'log.dir': '/x\\y',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'a=b': 'c',
    unicode: 'é\t!',
    empty: '',
    novalue: '',
    tail: 'x',
    odd: 'a\\',
  })
  t.equal(entries.get('listeners')?.where, 'f:7')
  t.equal(entries.get('a=b')?.where, 'f:9', 'continuation lines count towards line numbers')
  t.strictSame(problems, [])
  assertMatch(
    t,
    parseProperties('f', 'a=1\nb=2\na=3').entries.get('a'),
    { value: '3', where: 'f:3' },
    'the last one counts',
  )
  t.strictSame(
    texts(parseProperties('f', '\uFEFFa=1\nb=2\\').entries),
    { a: '1', b: '2' },
    'a byte order mark and a continuation at the end of the file are ignored',
  )
  t.end()
})

t.test('YAML files support flat keys, nested keys and lists, and invalid values are reported', (t) => {
  const { entries, problems } = parseYaml(
    'f.yaml',
    'node:\n  id: 3\nlisteners:\n  - PLAINTEXT://:9092\n  - CONTROLLER://:9093\nlog.flush.before.ack: yes\nlog:\n  retention.ms: 010\n',
  )
  t.strictSame(texts(entries), {
    'node.id': '3',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'log.flush.before.ack': 'yes',
    'log.retention.ms': '010',
  })
  t.equal(entries.get('log.retention.ms')?.where, 'f.yaml:8')
  t.strictSame(problems, [])
  assertMatch(t, parseYaml('f', 'a: [1, {b: 2}]').problems, ['f:1: a must be a list of plain values'])
  assertMatch(t, parseYaml('f', 'a: 1\nb: "open').problems, [/^f:\d: /])
  assertMatch(t, parseYaml('f', 'a.b: 1\na:\n  b: 2').problems, ['f:3: a.b is already set at f:1'])
  assertMatch(t, parseYaml('f', 'a: &x 1\nb: *x').problems, [/must be a value/])
  t.strictSame(parseYaml('f', '').problems, [])
  t.equal(parseYaml('server.yml', 'a: 1').entries.get('a')?.value, '1')
  t.equal(parseProperties('server.properties', 'a: 1').entries.get('a')?.value, '1')
  t.end()
})

t.test('configs are typed and frozen, and later sources have priority', (t) => {
  const config = resolveConfig(
    parseProperties(
      'f',
      'message.max.bytes=2000000\nnum.partitions=3\nlog.flush.before.ack=TRUE\nlog.cleaner.min.cleanable.ratio=0.25',
    ).entries,
    new Map([['num.partitions', { value: ' 6 ', where: '--set' }]]),
  )
  t.equal(config['message.max.bytes'], 2_000_000)
  t.equal(config['num.partitions'], 6)
  t.equal(config['log.flush.before.ack'], true)
  t.equal(config['log.cleaner.min.cleanable.ratio'], 0.25)
  t.equal(config['log.retention.ms'], null)
  t.strictSame(config['process.roles'], ['broker', 'controller'])
  t.strictSame([...config[explicit].keys()].sort(), [
    'log.cleaner.min.cleanable.ratio',
    'log.flush.before.ack',
    'message.max.bytes',
    'num.partitions',
  ])
  t.equal(config[explicit].get('num.partitions'), '6')
  assertThrows(t, () => Object.assign(config, { 'num.partitions': 1 }), TypeError)
  t.end()
})

t.test('all config errors are reported together, with their line numbers', (t) => {
  const text =
    'num.partitons=3\nmessage.max.bytes=abc\nlog.flush.before.ack=1\nnum.partitions=0\nprocess.roles=broker,king\ndelegation.token.secret.key=x\nzookeeper.connect=z\nlog.dirs=a,,b\nnode.id=1 # mine'
  t.strictSame(
    problems(() => fromProperties(text)),
    [
      'server.properties:1: unknown config "num.partitons"; did you mean "num.partitions"?',
      'server.properties:2: Invalid value abc for configuration message.max.bytes: Not a number of type INT',
      'server.properties:3: Invalid value 1 for configuration log.flush.before.ack: Expected value to be either true or false',
      'server.properties:4: Invalid value 0 for configuration num.partitions: Value must be at least 1',
      'server.properties:5: Invalid value broker,king for configuration process.roles: String must be one of: broker, controller',
      'server.properties:6: delegation.token.secret.key: Samsa does not support it; remove this key',
      'server.properties:7: zookeeper.connect: ZooKeeper is not used; remove this key',
      'server.properties:8: Invalid value a,,b for configuration log.dirs: Configuration contains an empty member',
      'server.properties:9: Invalid value 1 # mine for configuration node.id: Not a number of type INT; put the comment on a separate line',
    ],
  )
  t.end()
})

t.test('conflicting configs are rejected', (t) => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ['node.id=1\nbroker.id=2', /node.id \(1\) and broker.id \(2\) differ/],
    ['log.dirs=/a,/b', /several directories/],
    ['process.roles=', /process.roles is empty/],
    [
      'group.min.session.timeout.ms=10\ngroup.max.session.timeout.ms=5',
      /group.min.session.timeout.ms \(10\) must not be above/,
    ],
    ['message.max.bytes=100000001\nsocket.request.max.bytes=100000000', /message.max.bytes/],
    ['cluster.id=short', /22 characters/],
    ['listeners=PLAINTEXT://:70000', /the maximum is 65535/],
    ['listeners=PLAINTEXT:9092', /is not a listener/],
    ['listeners=', /a broker needs a listener/],
    ['listeners=A://h:1,A://h:2', /two listeners are named A/],
    ['listeners=A://h:1,B://h:1', /A and B have the same address/],
    ['listeners=OUTSIDE://:9092', /protocol.map: OUTSIDE needs one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL/],
    ['listeners=A://:9092\nlistener.security.protocol.map=A:TLS', /A needs one of .*, not TLS/],
    ['listeners=CONTROLLER://:9093', /a broker needs a listener that is not in controller.listener.names/],
    ['advertised.listeners=OTHER://h:1', /OTHER is not among listeners/],
    [
      'listener.name.internal.oauthbearer.sasl.oauthbearer.expected.audience=kafka',
      /remove the mechanism, as in listener\.name\.internal\.sasl\.oauthbearer\.expected\.audience$/m,
    ],
    ['listener.name.internal.max.connections=5', /this config cannot be set per listener/],
    ['advertised.listeners=PLAINTEXT://0.0.0.0:9092', /needs a host that clients can connect to/],
    ['advertised.listeners=PLAINTEXT://h:0', /needs a port other than 0/],
    ['process.roles=controller', /a controller needs a listener that is in controller.listener.names \(CONTROLLER\)/],
    ['process.roles=broker', /bootstrap.servers: required for a node that is not a controller/],
    ['controller.quorum.voters=1@a:1,2@b:1', /listeners: in a multi-node cluster, each node needs a listener/],
    ['controller.quorum.voters=1@a:1,1@b:1', /two voters have the id 1/],
    ['controller.quorum.voters=a:1', /"a:1" is not a voter; use id@host:port/],
    ['controller.quorum.bootstrap.servers=h', /"h" is not an address/],
    ['controller.quorum.bootstrap.servers=h:0', /"h:0" is not an address/],
    ['controller.listener.names=A,B\nlisteners=PLAINTEXT://:1,A://:2,B://:3', /only one is allowed/],
  ]
  const accepted = [
    'process.roles=controller\nnode.id=101\nlisteners=CONTROLLER://127.0.0.1:9193\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=h:9193',
    'process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093',
    'process.roles=broker\nlisteners=PLAINTEXT://:9092,CONTROLLER://[::1]:9093\ncontroller.quorum.bootstrap.servers=[::1]:9093,h:1',
  ]
  for (const text of accepted)
    t.strictSame(
      problems(() => fromProperties(text)),
      [],
      text,
    )
  for (const [text, pattern] of refused) {
    const errors = problems(() => fromProperties(text))
    t.equal(errors.length, 1, `${text}: ${errors.join('; ')}`)
    assertMatch(t, errors[0], pattern)
  }
  t.end()
})

t.test('config files can use other encodings and line endings', (t) => {
  const clean = '# café\nbroker.rack=b\nlog.dirs=/Müller\n'
  const entries = texts(parseProperties('f', clean).entries)
  const utf16 = Buffer.from(`\uFEFF${clean}`, 'utf16le')
  const saved: Readonly<Record<string, Buffer>> = {
    'byte order mark': Buffer.from(`\uFEFF${clean}`),
    'UTF-16': utf16,
    'UTF-16, big endian': Buffer.from(utf16).swap16(),
    'UTF-16 without a mark': utf16.subarray(2),
    'UTF-16 without a mark, big endian': Buffer.from(utf16).swap16().subarray(2),
    CRLF: Buffer.from(clean.replaceAll('\n', '\r\n')),
    'CR only': Buffer.from(clean.replaceAll('\n', '\r')),
  }
  for (const [name, bytes] of Object.entries(saved)) {
    t.strictSame(texts(parseProperties('f', decodeTextFile(bytes).text).entries), entries, name)
    const yaml = decodeTextFile(bytes).text.replaceAll('=', ': ')
    t.strictSame(texts(parseYaml('f', yaml).entries), entries, `${name}, YAML`)
  }
  const latin1 = decodeTextFile(Buffer.from(clean, 'latin1')).text
  const problem = 'f:3: log.dirs has characters that are not UTF-8; save the file as UTF-8'
  for (const { entries } of [parseProperties('f', latin1), parseYaml('f', latin1.replaceAll('=', ': '))])
    t.strictSame(auditConfig(resolveConfig(entries)).refused, [problem], 'Latin-1 characters in comments are accepted')
  assertMatch(t, parseYaml('f', 'node.id=1\nlog.dir=/x').problems, [/expected lines like/])
  t.end()
})

t.test('the config files that ship with Kafka are accepted', (t) => {
  const common = `controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
num.network.threads=3
num.io.threads=8
log.dirs=/tmp/logs
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
transaction.state.log.min.isr=1`
  const files: Readonly<Record<string, string>> = {
    'server, 4.x': `process.roles=broker,controller
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093`,
    'server, 3.x, and the image': `process.roles=broker,controller
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://:9093`,
    'broker, 4.x': `process.roles=broker
node.id=2
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092`,
    'broker, 3.x': `process.roles=broker
node.id=2
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092`,
    'controller, 4.x': `process.roles=controller
controller.quorum.bootstrap.servers=localhost:9093
listeners=CONTROLLER://:9093
advertised.listeners=CONTROLLER://localhost:9093`,
  }
  for (const [name, text] of Object.entries(files)) {
    const config = fromProperties(`${text}\n${common}`)
    t.strictSame(auditConfig(config), { refused: [], ignored: [] }, name)
  }
  const broker = listenersOf(fromProperties(`${files['broker, 4.x']}\n${common}`))
  t.strictSame(broker.peer, [{ name: 'CONTROLLER', host: 'localhost', port: 0 }], 'brokers have a peer listener')
  assertMatch(
    t,
    problems(() => fromProperties('broker.id=0\nzookeeper.connect=localhost:2181\nzookeeper.connection.timeout.ms=1')),
    [/ZooKeeper is not used/, /ZooKeeper is not used/],
  )
  t.end()
})

t.test('settings that Samsa cannot honour are rejected', (t) => {
  const listeners = 'listeners=A://10.0.0.1:1,B://10.0.0.2:1,CONTROLLER://10.0.0.1:2\n'
  const map = 'listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT\n'
  const refused: readonly (readonly [string, RegExp | undefined])[] = [
    ['create.topic.policy.class.name=a.Policy', /cannot run Java classes/],
    ['alter.config.policy.class.name=a.Policy', /cannot run Java classes/],
    ['replica.selector.class=a.Selector', /must be one of/],
    ['max.connections=0', /must be at least 1/],
    ['max.connections.per.ip.overrides=1.2.3.4', /invalid member/],
    ['max.connections.per.ip=0', /can be 0 only if/],
    ['max.connections.per.ip=0\nmax.connections.per.ip.overrides=1.2.3.4:5', undefined],
    ['replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector', undefined],
    ['remote.log.storage.system.enable=true', /tiered storage is not supported/],
    ['config.providers=file', /write the values into the config/],
    ['inter.broker.listener.name=NOSUCH', /it is not among listeners/],
    [`${listeners}${map}inter.broker.listener.name=A`, undefined],
    [`${listeners}${map}inter.broker.listener.name=B`, /uses the host of CONTROLLER \(10.0.0.1\), not 10.0.0.2/],
    ['listeners=SASL_SSL://:1,CONTROLLER://:2', /anyone on the network could impersonate a node; add CONTROLLER:SSL/],
    ['listeners=SASL_SSL://:1,CONTROLLER://127.0.0.1:2', undefined],
    ['listeners=SSL://:1,CONTROLLER://:2\nlistener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT', undefined],
    ['listeners=PLAINTEXT://:1,CONTROLLER://:2', undefined],
    ['group.consumer.session.timeout.ms=10000', /group.consumer.min.session.timeout.ms \(45000\) must not be above/],
  ]
  for (const [text, pattern] of refused) {
    const { refused: errors } = auditConfig(fromProperties(text))
    if (pattern === undefined) t.strictSame(errors, [], text)
    else assertMatch(t, errors, [pattern], text)
    t.equal(errors.length, pattern === undefined ? 0 : 1)
  }
  const ignored =
    'unstable.api.versions.enable=true\nmetadata.log.dir=/m\nmetric.reporters=a.B\nmetrics.num.samples=3\nnum.io.threads=8\nnum.network.threads=9'
  t.strictSame(
    auditConfig(fromProperties(ignored)).ignored,
    [
      'unstable.api.versions.enable',
      'metadata.log.dir',
      'metric.reporters',
      'metrics.num.samples',
      'num.network.threads',
    ],
    'ignored configs that have their default value cause no warning',
  )
  t.equal(fromProperties('max.connections=0')['max.connections'], 2147483647, 'the default applies')
  assertMatch(t, auditStoredConfigs('topic', new Map([['leader.replication.throttled.replicas', 'x']])).refused, [
    /invalid member: x/,
  ])
  assertMatch(
    t,
    auditStoredConfigs(
      'broker',
      new Map([
        ['listeners', 'A://:1'],
        ['log.cleaner.threads', '3'],
        ['plugin', 'x'],
      ]),
    ),
    {
      refused: [/can only be set in the config file/],
      ignored: ['log.cleaner.threads', 'plugin'],
    },
  )
  t.end()
})

t.test('listeners, the node id and the data directory are derived from the config', (t) => {
  const config = fromProperties(
    'listeners=plaintext://[::1]:0,IN://0.0.0.0:9094,CONTROLLER://:9093\nlistener.security.protocol.map=IN:PLAINTEXT,PLAINTEXT:PLAINTEXT\n' +
      'advertised.listeners=IN://example.org:19094\nbroker.id=7\nlog.dirs=/data',
  )
  t.strictSame(listenersOf(config), {
    client: [
      { name: 'PLAINTEXT', host: '::1', port: 0 },
      { name: 'IN', host: '0.0.0.0', port: 9094 },
    ],
    peer: [{ name: 'CONTROLLER', host: '', port: 9093 }],
    advertised: [{ name: 'IN', host: 'example.org', port: 19094 }],
  })
  t.equal(nodeIdOf(config), 7)
  t.equal(dataDirOf(config), '/data')
  t.equal(nodeIdOf(configOf()), 1)
  t.equal(dataDirOf(configOf({ 'log.dir': '/x' })), '/x')
  t.end()
})
