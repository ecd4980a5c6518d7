/** The environment variables of Kafka's container images. */
import t from 'tap'
import {
  configVariables,
  type Environment,
  readImageEnvironment,
  withVariableNames,
} from '../../../lib/tools/kafka-env/image-environment.ts'
import { resolveConfig } from '../../../lib/config/resolve.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'

const secrets = { '/etc/kafka/secrets/password': 'secret \r\n' }
const read = (environment: Environment, file: Record<string, string> = {}) =>
  readImageEnvironment(
    environment,
    new Map(Object.entries(file).map(([key, value]) => [key, { value, where: 'file:1' }])),
    (path) => {
      if (secrets[path] === undefined) throw new Error('no such file')
      return secrets[path]
    },
  )

/** Returns the values of the configs, which must be valid together. */
function values(environment: Environment, file?: Record<string, string>): Record<string, string> {
  const { entries } = read(environment, file)
  resolveConfig(entries)
  return Object.fromEntries([...entries].map(([key, { value }]) => [key, value]))
}

t.test(
  'without environment variables, a node listens on localhost:9092 and uses the data directory of the Kafka images',
  async (t) => {
    t.strictSame(values({ PATH: '/bin', KAFKA_LISTENERS: '', CLUSTER_ID: '' }), {
      listeners: 'PLAINTEXT://:9092',
      'advertised.listeners': 'PLAINTEXT://localhost:9092',
      'log.dir': '/var/lib/kafka/data',
    })
    assertMatch(t, values({ KAFKA_CFG_NODE_ID: '0' }), {
      'log.dir': '/bitnami/kafka/data',
      'ssl.client.auth': 'required',
    })
  },
)

t.test(
  'a node advertises its host name by default if it is part of a cluster or uses the Bitnami variables',
  async (t) => {
    for (const environment of [
      { KAFKA_CFG_NODE_ID: '0' },
      { KAFKA_NODE_ID: '1', KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:1,2@b:1' },
    ])
      t.equal(values(environment)['advertised.listeners'], 'PLAINTEXT://:9092')
  },
)

t.test('variable names are converted to config keys', async (t) => {
  const keys = {
    KAFKA_NUM_PARTITIONS: 'num.partitions',
    KAFKA_CFG_NUM_PARTITIONS: 'num.partitions',
    KAFKA_SAMSA_PEER_PORT: 'samsa.peer.port',
    KAFKA_KRAFT_CLUSTER_ID: 'cluster.id',
    KAFKA_LISTENER_NAME_MY__HOST_SCRAM___SHA___256_SASL_JAAS_CONFIG:
      'listener.name.my_host.scram-sha-256.sasl.jaas.config',
    KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG:
      'listener.name.sasl_plaintext.plain.sasl.jaas.config',
    KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH: 'listener.name.sasl_ssl.ssl.client.auth',
    KAFKA_LISTENER_NAME_SASL_SSL_CLIENT_AUTH: 'listener.name.sasl.ssl.client.auth',
    KAFKA_TLS_EXTERNAL_CLIENT_AUTH: 'listener.name.external.ssl.client.auth',
  }
  for (const [name, key] of Object.entries(keys)) t.equal(read({ [name]: '1' }).entries.get(key)?.where, name, name)
})

t.test('KAFKA_CFG_ overrides KAFKA_, which overrides the config file', async (t) => {
  const file = { 'num.partitions': '2', 'node.id': '7', listeners: 'PLAINTEXT://:1234' }
  assertMatch(t, values({ KAFKA_NUM_PARTITIONS: '3' }, file), { ...file, 'num.partitions': '3' })
  t.equal(values({ KAFKA_CFG_NUM_PARTITIONS: '4', KAFKA_NUM_PARTITIONS: '3' }, file)['num.partitions'], '4')
})

t.test('listeners are derived from the advertised addresses', async (t) => {
  const environment = {
    KAFKA_ADVERTISED_LISTENERS: 'INSIDE://broker:29092, OUTSIDE://[::1]:9092',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT',
  }
  t.equal(values(environment)['listeners'], 'INSIDE://0.0.0.0:29092, OUTSIDE://0.0.0.0:9092')
  assertMatch(t, values({ KAFKA_ADVERTISED_HOST_NAME: 'old', KAFKA_PORT: '9000', KAFKA_ADVERTISED_PORT: '19000' }), {
    listeners: 'PLAINTEXT://:9000',
    'advertised.listeners': 'PLAINTEXT://old:19000',
  })
})

t.test('any text is accepted as a cluster id, and always gives the same id', async (t) => {
  t.equal(values({ CLUSTER_ID: 'abcdefghijklmnopqrstuv' })['cluster.id'], 'abcdefghijklmnopqrstuv')
  // These are the first 16 bytes of the SHA-256 hash of "abc".
  t.equal(values({ CLUSTER_ID: 'abc' })['cluster.id'], 'ungWv48Bz-pBQUDeXa4iIw')
})

t.test('variables of the JVM, ZooKeeper and Kubernetes are skipped, and unknown ones get a hint', async (t) => {
  const skipped = {
    KAFKA_HEAP_OPTS: '-Xmx1g',
    KAFKA_JMX_PORT: '9101',
    KAFKA_LOG4J_LOGGERS: 'kafka=WARN',
    KAFKA_OPTS: '',
    KAFKA_PORT: 'tcp://10.0.0.1:9092',
    KAFKA_PORT_9092_TCP_ADDR: '10.0.0.1',
    KAFKA_SERVICE_PORT_KAFKA: '9092',
    KAFKA_SSL_PORT: 'tcp://10.0.0.2:9093',
    KAFKA_SSL_SERVICE_HOST: '10.0.0.2',
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_CFG_ZOOKEEPER_SESSION_TIMEOUT_MS: '1',
  }
  const environment = { ...skipped, KAFKA_NUM_PARTITION: '6' }
  const { irrelevant, unknown, entries } = read(environment)
  t.strictSame(irrelevant, Object.keys(skipped))
  t.strictSame(unknown, ['KAFKA_NUM_PARTITION; did you mean "num.partitions"?'])
  t.equal(entries.get('listeners')?.value, 'PLAINTEXT://:9092')
  t.strictSame(configVariables({ ...environment, KAFKA_NODE_ID: '1' }), ['KAFKA_NODE_ID'])
})

t.test(
  'a broker with a ZooKeeper config and peers must list the voters, so that it does not start a separate cluster',
  async (t) => {
    const broker = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://one:9092' }
    const single = { ...broker, KAFKA_BROKER_ID: '1', KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1' }
    t.equal(values(single)['listeners'], 'PLAINTEXT://0.0.0.0:9092')
    for (const environment of [
      { ...broker, KAFKA_BROKER_ID: '1' },
      { ...single, KAFKA_BROKER_ID: '2' },
      { ...single, KAFKA_DEFAULT_REPLICATION_FACTOR: '2' },
    ]) {
      assertThrows(t, () => read(environment), {
        problems: [/^KAFKA_ZOOKEEPER_CONNECT: .* KAFKA_CONTROLLER_QUORUM_VOTERS/],
      })
      const listed = values({ ...environment, KAFKA_CONTROLLER_QUORUM_VOTERS: '1@one:9099,2@two:9099' })
      t.equal(listed['listeners'], 'PLAINTEXT://0.0.0.0:9092,CONTROLLER://:9099')
    }
    const secured = values({ ...single, KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer' })
    t.equal(secured['authorizer.class.name'], standardAuthorizer)
  },
)

t.test('keystores and their passwords come from the secrets directory', async (t) => {
  assertMatch(t, values({ KAFKA_SSL_KEYSTORE_FILENAME: 'node.p12', KAFKA_SSL_KEYSTORE_CREDENTIALS: 'password' }), {
    'ssl.keystore.location': '/etc/kafka/secrets/node.p12',
    'ssl.keystore.password': 'secret ',
  })
})

t.test('errors name the variable to change', async (t) => {
  assertThrows(t, () => read({ KAFKA_SSL_KEY_CREDENTIALS: 'missing', KAFKA_NODE_ID_COMMAND: 'echo 1' }), {
    problems: [
      'KAFKA_NODE_ID_COMMAND: Samsa does not run shell commands; set KAFKA_NODE_ID, or use --node-id-from-hostname',
      'KAFKA_SSL_KEY_CREDENTIALS: cannot read /etc/kafka/secrets/missing: no such file',
    ],
  })
  assertThrows(t, () => values({ KAFKA_NUM_PARTITIONS: 'six' }), {
    problems: [/^KAFKA_NUM_PARTITIONS: Invalid value six/],
  })
  const { entries } = read({ KAFKA_LOG_DIRS: '/a,/b', KAFKA_NODE_ID: '1' })
  t.equal(
    withVariableNames('log.dirs has several directories', entries),
    'log.dirs has several directories (from KAFKA_LOG_DIRS)',
  )
})
