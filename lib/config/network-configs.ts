/** Broker configs for node identity, the metadata quorum and networking. */
import { type ConfigDefinition, define, maxIntText, noClasses } from './define.ts'

/** Parses an entry of `max.connections.per.ip.overrides`. An IPv6 address may be in brackets. */
export function parseIpOverride(text: string): { readonly host: string; readonly limit: number } | undefined {
  const [, bracketed, plain, limit] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)):(\d{1,9})$/i.exec(text) ?? []
  const host = bracketed ?? plain
  return host === undefined ? undefined : { host, limit: Number(limit) }
}

/** As in Kafka, rejects a limit of 0 for all addresses, because no client could then connect to change it. */
export function perIpLimitProblem(limit: number, overrides: number): string | undefined {
  return limit === 0 && overrides === 0
    ? 'max.connections.per.ip can be 0 only if max.connections.per.ip.overrides is set'
    : undefined
}

/** The definitions, which are merged into `brokerConfigs`. */
export const networkConfigs = {
  'node.id': define('int', '1', 'Id of this node, unique in its cluster.', { min: 0, importance: 'high' }),
  'broker.id': define('int', '-1', 'Old name of node.id; if both are set, they must be equal.', {
    min: -1,
    importance: 'low',
  }),
  'process.roles': define(
    'list',
    'broker,controller',
    'Roles of this node. A broker stores partitions and serves clients, and a controller takes part in the metadata quorum.',
    { oneOf: ['broker', 'controller'], importance: 'high' },
  ),
  'broker.rack': define('string', null, 'Rack of this node; replicas of a partition are spread over racks.'),
  'controller.listener.names': define(
    'list',
    'CONTROLLER',
    'Names of the peer listeners, which serve other nodes instead of clients. In a multi-node cluster, each node has exactly one. A dedicated broker without a peer listener uses samsa.peer.port.',
  ),
  'controller.quorum.voters': define(
    'list',
    '',
    'The initial voters, each as id@host:port. They bootstrap a new cluster once all of them are running with empty directories. After that, the list is only used to discover the quorum; use `samsa quorum` to change the voters.',
    { importance: 'high' },
  ),
  'controller.quorum.bootstrap.servers': define(
    'list',
    '',
    'Peer listeners, as host:port, through which this node discovers the quorum.',
    {
      importance: 'high',
    },
  ),
  'controller.quorum.auto.join.enable': define(
    'boolean',
    'false',
    'Let a controller that is not a voter add itself to the voters, and replace its old voter entry if its data directory was lost. A voter that was removed does not add itself again while it keeps its data directory. The default is true if the node is one of several in controller.quorum.voters.',
    { importance: 'low' },
  ),
  'controller.quorum.election.timeout.ms': define(
    'int',
    '500',
    "Minimum time that a candidate waits for votes. The actual time is random, up to twice this value. Kafka's default is 1000. Samsa's lower default suits nodes on one machine or in one rack.",
    { min: 50, importance: 'high' },
  ),
  'controller.quorum.fetch.timeout.ms': define(
    'int',
    '1000',
    "Time without a response from the leader after which a voter starts an election. A leader that cannot reach a majority resigns after 1.5 times this value. Closed connections are detected sooner. Kafka's default is 2000.",
    { min: 100, importance: 'high' },
  ),
  'controller.quorum.election.backoff.max.ms': define(
    'int',
    '1000',
    'Kafka: maximum random backoff after a failed election. In Samsa, the backoff is part of the election timeout.',
    { min: 0, importance: 'high', effect: 'none' },
  ),
  'controller.quorum.request.timeout.ms': define(
    'int',
    '2000',
    'Maximum time to wait for the active controller if the request has no timeout.',
    { min: 1 },
  ),
  'controller.quorum.append.linger.ms': define(
    'int',
    '25',
    'Kafka: how long changes are accumulated before they are written. Samsa immediately writes all pending changes.',
    { min: 0, effect: 'none' },
  ),
  'controller.quorum.fetch.max.bytes': define('int', '1048576', 'Maximum bytes per metadata log fetch.', {
    min: 1024,
  }),
  'controller.quorum.fetch.snapshot.max.bytes': define('int', '1048576', 'Maximum bytes per metadata snapshot fetch.', {
    min: 1024,
  }),
  'broker.heartbeat.interval.ms': define(
    'int',
    '500',
    "Interval between a broker's heartbeats to the controller. Kafka's default is 2000.",
    { min: 10 },
  ),
  'broker.session.timeout.ms': define(
    'int',
    '2000',
    "Time without a heartbeat after which the controller fences a broker. A crashed broker is detected sooner, because its connections close. Kafka's default is 9000.",
    { min: 100 },
  ),
  'initial.broker.registration.timeout.ms': define(
    'int',
    '60000',
    'How long a starting broker tries to register before it gives up.',
    { min: 1 },
  ),
  'metadata.log.dir': define(
    'string',
    null,
    'Kafka: separate directory for the metadata log. Samsa stores the metadata log in log.dir.',
    {
      importance: 'high',
      effect: 'none',
    },
  ),
  'metadata.log.max.record.bytes.between.snapshots': define(
    'long',
    '20971520',
    'Bytes of metadata records after which a snapshot is written and older log entries are deleted.',
    { min: 1, importance: 'high' },
  ),
  'metadata.log.max.snapshot.interval.ms': define(
    'long',
    '3600000',
    'Maximum time between snapshots while there are new records; 0 means no limit.',
    { min: 0, importance: 'high' },
  ),
  'metadata.log.segment.bytes': define('int', '1073741824', 'Kafka: maximum size of a metadata log segment.', {
    min: 8388608,
    wasLax: true,
    effect: 'none',
  }),
  'metadata.log.segment.ms': define(
    'long',
    '604800000',
    'Kafka: age at which the metadata log rolls to a new segment.',
    {
      effect: 'none',
    },
  ),
  'metadata.max.retention.bytes': define(
    'long',
    '104857600',
    'Kafka: maximum total size of the metadata log and snapshots. Samsa deletes all log entries that the latest snapshot covers.',
    { importance: 'high', effect: 'none' },
  ),
  'metadata.max.retention.ms': define(
    'long',
    '604800000',
    'Kafka: retention time for the metadata log and snapshots. Samsa deletes all log entries that the latest snapshot covers.',
    { importance: 'high', effect: 'none' },
  ),
  'metadata.max.idle.interval.ms': define(
    'int',
    '0',
    'Kafka: how often the active controller writes a no-op record while the cluster is idle. An idle Samsa cluster writes nothing.',
    { min: 0, importance: 'low', effect: 'none' },
  ),
  listeners: define(
    'list',
    'PLAINTEXT://127.0.0.1:9092',
    'Addresses on which the node listens, as NAME://host:port. An empty host means all addresses of the machine, and port 0 means any free port.',
    { importance: 'high' },
  ),
  'advertised.listeners': define(
    'list',
    null,
    "Addresses that are advertised to clients, if they differ from listeners. An empty host means the listener's host, or this machine's host name.",
    { importance: 'high' },
  ),
  'listener.security.protocol.map': define(
    'list',
    'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'Maps listener names to security protocols: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener that is named after its protocol needs no entry. The peer listener must use PLAINTEXT or SSL.',
    { importance: 'low' },
  ),
  'security.inter.broker.protocol': define(
    'string',
    'PLAINTEXT',
    'Kafka: security protocol between brokers. Samsa uses the protocol of the listener in controller.listener.names.',
    { oneOf: ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'], effect: 'none' },
  ),
  'inter.broker.listener.name': define(
    'string',
    null,
    'Listener whose host is used for inter-broker traffic. That traffic uses the port of the listener in controller.listener.names, so the two listeners must not be bound to different hosts.',
  ),
  'early.start.listeners': define('list', null, 'Kafka: listeners that open before the node is ready.', {
    importance: 'low',
    effect: 'none',
  }),
  'socket.send.buffer.bytes': define(
    'int',
    '102400',
    "Kafka: size of the socket send buffer. Samsa uses the operating system's default.",
    { min: -1, importance: 'high', effect: 'none' },
  ),
  'socket.receive.buffer.bytes': define(
    'int',
    '102400',
    "Kafka: size of the socket receive buffer. Samsa uses the operating system's default.",
    { min: -1, importance: 'high', effect: 'none' },
  ),
  'socket.request.max.bytes': define(
    'int',
    '104857600',
    'Maximum size of a request. A connection is closed if its request declares a larger size.',
    { min: 1, importance: 'high' },
  ),
  'socket.listen.backlog.size': define(
    'int',
    '4096',
    "Maximum number of connections that can wait to be accepted. The operating system may apply a lower limit, such as net.core.somaxconn. It drops further attempts, which clients retry only after seconds. Kafka's default is 50.",
    { min: 1 },
  ),
  'max.connections': define(
    'int',
    maxIntText,
    'Maximum number of client connections to this node. Additional connections wait until others close. If the limit is lowered, the connections that have been idle longest are closed. If the node reaches the open file limit (ulimit -n, minus the files that it needs itself), it closes the longest-idle connection to make room, or rejects the new connection.',
    { min: 1, wasLax: true, scope: 'cluster-wide' },
  ),
  'max.connections.per.ip': define(
    'int',
    maxIntText,
    'Maximum number of client connections from one IP address. Additional connections are closed.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'max.connections.per.ip.overrides': define(
    'list',
    '',
    'Overrides of max.connections.per.ip for individual addresses or host names, such as 10.0.0.1:100,host:200.',
    {
      scope: 'cluster-wide',
      isMember: (text) => parseIpOverride(text) !== undefined,
      wasLax: true,
    },
  ),
  'max.connection.creation.rate': define(
    'int',
    maxIntText,
    'Maximum number of new client connections per second. Additional connections are delayed.',
    { min: 1, wasLax: true, scope: 'cluster-wide' },
  ),
  'connections.max.idle.ms': define(
    'long',
    '600000',
    'Idle time after which a connection is closed; negative means never.',
  ),
  'connection.failed.authentication.delay.ms': define(
    'int',
    '100',
    'Delay before a connection that failed to authenticate is closed.',
    { min: 0, importance: 'low' },
  ),
  'queued.max.requests': define('int', '500', 'Kafka: size of the request queue. See samsa.connection.max.requests.', {
    min: 1,
    importance: 'high',
    effect: 'none',
  }),
  'queued.max.request.bytes': define(
    'long',
    '-1',
    'Maximum total size of the requests in memory. Further requests above 16 KiB are not read until memory is available. Zero or less means 1.25 times socket.request.max.bytes, or less with a small samsa.memory.bytes.',
  ),
  'socket.connection.setup.timeout.ms': define(
    'long',
    '1000',
    "Timeout for the first connection attempt to another node, including the handshakes but not the DNS lookup. It doubles after each attempt that times out. Kafka's default is 10000.",
    { min: 1, max: Number(maxIntText), wasLax: true },
  ),
  'socket.connection.setup.timeout.max.ms': define(
    'long',
    '4000',
    "Maximum connection setup timeout. socket.connection.setup.timeout.ms doubles after each attempt that times out, up to this value. Kafka's default is 30000.",
    { min: 1, max: Number(maxIntText), wasLax: true },
  ),
  'request.timeout.ms': define('int', '30000', 'Maximum time to wait for a response from another node.', {
    min: 1,
    importance: 'high',
    effect: 'planned',
  }),
  'num.network.threads': define('int', '3', 'Kafka: number of network threads. Samsa has one thread.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
    effect: 'none',
  }),
  'num.io.threads': define('int', '8', 'Kafka: number of request handler threads. Samsa has one thread.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
    effect: 'none',
  }),
  'background.threads': define('int', '10', 'Kafka: number of threads for background tasks.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
    effect: 'none',
  }),
  'controlled.shutdown.enable': define(
    'boolean',
    'true',
    'Notify the controller before shutting down, so that leadership moves to other brokers first.',
  ),
  'max.incremental.fetch.session.cache.slots': define('int', '1000', 'Maximum number of fetch sessions per node.', {
    min: 0,
  }),
  'fetch.max.bytes': define(
    'int',
    '57671680',
    'Maximum bytes in one fetch response; a larger first batch is still sent.',
    { min: 1024 },
  ),
  'max.request.partition.size.limit': define(
    'int',
    '2000',
    'Maximum number of partitions in one response to DescribeTopicPartitions.',
    { min: 1 },
  ),
  'config.providers': define('list', '', 'Kafka: classes that load config values from external sources.', {
    scope: 'cluster-wide',
    importance: 'low',
    refusal: `${noClasses}: write the values into the config`,
  }),
  'client.quota.callback.class': define('class', null, 'Kafka: a class that sets the quotas of clients.', {
    importance: 'low',
    refusal: noClasses,
    hidden: true,
  }),
  'metric.reporters': define('list', '', 'Kafka: classes that report metrics.', {
    scope: 'cluster-wide',
    importance: 'low',
    effect: 'none',
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
