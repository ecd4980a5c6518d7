/** Broker configs that Kafka does not have. */
import { type ConfigDefinition, define } from './define.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const samsaConfigs = {
  'log.flush.before.ack': define(
    'boolean',
    'false',
    'Acknowledge a write only after it has been flushed to disk with fsync, so that it survives a power failure. Otherwise, as in Kafka, an unflushed write survives a crash of the process, but not a power failure of all its replicas.',
    { importance: 'high' },
  ),
  'chaos.enabled': define(
    'boolean',
    'false',
    'Let clients inject faults into this node (`samsa chaos`): broken or slow network links, a full or slow disk, and clock skew. `samsa up` enables it; use it only with clients you trust.',
    { importance: 'low' },
  ),
  'cluster.id': define(
    'string',
    null,
    'Cluster id for a new data directory, as 22 characters of URL-safe base64. A random id is generated if this is not set.',
    { importance: 'low' },
  ),
  'samsa.memory.bytes': define(
    'long',
    null,
    'Memory that the node may use, which it divides among requests, responses, HTTP, the tail cache, the drain and compaction. The default is the memory limit of its container or systemd unit, or else the memory of the machine.',
    { min: 134217728, importance: 'high' },
  ),
  'samsa.tail.cache.bytes': define(
    'long',
    '16777216',
    'Size of the cache for the newest batches of all partitions. It serves consumers and follower fetches near the log end. If this is not set, a small `samsa.memory.bytes` lowers it.',
    { min: 0, importance: 'high' },
  ),
  'samsa.disk.reserve.bytes': define(
    'long',
    '20971520',
    'Disk space that the node reserves so that it can still write deletions, quorum votes and metadata when the disk is full. This lets you free space by deleting a topic. 0 disables the reserve.',
    { min: 0 },
  ),
  'samsa.erasure.deadline.ms': define(
    'long',
    '3600000',
    'Maximum time for which deleted records stay in a segment file that also contains live records. A lower value makes the node rewrite such files more often. 0 rewrites them in the next drain, within about 45 seconds.',
    { min: 0 },
  ),
  'samsa.fetch.response.bytes': define(
    'long',
    '8388608',
    'Maximum bytes in one response to Fetch, even if the client allows more; a larger first batch is still sent. It limits the memory used to serve consumers whose records are read from disk.',
    { min: 1048576 },
  ),
  'samsa.connection.max.requests': define(
    'int',
    '64',
    'Maximum number of in-flight requests per connection. Further requests are not read until one completes.',
    { min: 1, max: 100000 },
  ),
  'samsa.connection.max.response.bytes': define(
    'long',
    '16777216',
    'Maximum size of the responses that are buffered for a slow client. Above this size, the node stops reading from the connection.',
    { min: 1 },
  ),
  'samsa.connection.stall.timeout.ms': define(
    'int',
    '3000',
    'Time after which a client that has stopped sending its request or reading its response is disconnected, if other clients need its memory.',
    { min: 100 },
  ),
  'samsa.login.timeout.ms': define(
    'int',
    '10000',
    'Time in which a connection must complete its TLS handshake and authentication before it is closed.',
    { min: 100 },
  ),
  'samsa.login.max.connections': define(
    'int',
    '500',
    'Maximum number of connections that have not completed their TLS handshake or authentication. Above this limit, the oldest connection of the IP address that has the most is closed. These connections never use more than half of max.connections.',
    { min: 1 },
  ),
  'samsa.peer.port': define(
    'int',
    '0',
    'Port on which a dedicated broker accepts connections from other nodes, if listeners has no peer listener. Set it if a firewall is between the brokers. 0 means any free port. Controllers always use their peer listener.',
    { min: 0, max: 65535 },
  ),
  'samsa.peer.plaintext': define(
    'string',
    'refused',
    'With `allowed`, a node that uses TLS also communicates with nodes that do not. Set this only while you migrate the peer listener to TLS, and then restart all nodes without it.',
    { oneOf: ['refused', 'allowed'] },
  ),
  'samsa.peer.principals': define(
    'string',
    null,
    "Certificate principals of the other nodes, if they differ from this node's, in the format of `super.users`: `User:CN=node-2;User:CN=node-3`. The default is the value of `super.users`, so the owners of those certificates can act as nodes.",
  ),
  'samsa.broker.disconnect.grace.ms': define(
    'int',
    '150',
    'Time in which a broker must reconnect to the active controller after its connections have closed. Otherwise, the broker is fenced. Unless this config is set, the period ends as soon as the port of the broker refuses a connection, provided that most nodes are still connected. With at least `broker.session.timeout.ms`, a controller always waits for the whole session, as in Kafka.',
    { min: 0 },
  ),
  'samsa.maintenance.nodes': define(
    'list',
    '',
    'The id of the node that is in maintenance mode. `samsa cluster maintenance` sets it for the whole cluster. Only one node can be in maintenance mode at a time.',
    { scope: 'cluster-wide', isMember: (member) => /^\d{1,10}$/.test(member) },
  ),
  'samsa.slow.broker.handling.enable': define(
    'boolean',
    null,
    'Whether leaders remove slow followers from the ISR early, and hand over if they are slow or cut off themselves. With `false`, writes wait for a slow broker as in Kafka, and `samsa status` still names it. The default is `true`, unless `replica.lag.time.max.ms` is above 30000. Set the same value on all brokers.',
    { importance: 'high' },
  ),
  'samsa.blocking.writes.enable': define(
    'boolean',
    'true',
    'Whether small writes to the disk run on the event loop instead of the thread pool. That takes less CPU time, but a node whose disk stalls then stops responding, and only the disk watchdog can free its clients.',
  ),
  'samsa.disk.watchdog.enable': define(
    'boolean',
    null,
    'Whether a thread disconnects the clients when a call to the disk has blocked the event loop for `broker.session.timeout.ms`. By default, it runs if another broker uses another file system. It has an effect only on Linux.',
  ),
  'samsa.zero.copy.enable': define(
    'boolean',
    'false',
    'Whether plaintext listeners send cached batches with sendfile, without verifying their checksums. It needs Linux and Node.js 26.15 or later.',
  ),
  'samsa.events.retention.ms': define(
    'long',
    '604800000',
    'Minimum time for which a node keeps the events that `samsa events` and `samsa explain` show, unless they exceed `samsa.events.retention.bytes`.',
    { min: 0 },
  ),
  'samsa.events.retention.bytes': define(
    'long',
    '16777216',
    'Maximum size of the events that a node keeps. The events of the latest change are kept even if they are larger.',
    { min: 0, max: 268435456 },
  ),
  'samsa.scrub.bytes.per.second': define(
    'long',
    '5242880',
    'Maximum rate at which the scrubber verifies stored batches; 0 disables it.',
    { min: 0 },
  ),
  'samsa.scrub.interval.ms': define(
    'long',
    '86400000',
    'Time between the end of one pass of the scrubber and the start of the next.',
    { min: 1000 },
  ),
  'samsa.http.listener': define(
    'string',
    null,
    'Address of the HTTP listener, such as `http://127.0.0.1:8080`, which serves the web UI, metrics, health checks and the REST API. With `https://`, it uses the keystore in `listener.name.https.ssl.keystore.*`, or else in `ssl.keystore.*`. It requires authentication if a client listener uses SASL, if the first one requires certificates or, on a dedicated controller, if an authorizer is set. It is disabled if not set; `samsa up` sets it.',
  ),
  'samsa.http.anonymous': define(
    'string',
    'refused',
    'With `allowed`, an HTTP listener that authenticates its clients also serves requests without credentials, as the user ANONYMOUS. Set this while you enable security on a running cluster. `never` is like `refused`, and also makes the keys for HTTP authentication protect both ports, whatever their schemes.',
    { oneOf: ['refused', 'allowed', 'never'] },
  ),
  'samsa.http.allowed.hosts': define(
    'list',
    '',
    "Host names that clients can use to reach the HTTP listener, such as the name of a forwarded port. `.example.com` matches all subdomains. IP addresses, localhost and the listener's own host are always allowed.",
    { importance: 'low' },
  ),
  'samsa.http.allowed.origins': define(
    'list',
    '',
    'Origins of other web pages that can call the HTTP listener from a browser (CORS), such as the development server `http://localhost:5173`. Such a page acts with all permissions of the authenticated user.',
    { importance: 'low' },
  ),
  'samsa.http.connect.url': define(
    'string',
    null,
    "URL of a Connect worker's REST API, such as `http://127.0.0.1:8083`. The web UI shows the connectors of this worker to users who may describe the cluster. Users who may alter the cluster can pause, resume and restart them.",
    { importance: 'low' },
  ),
  'samsa.schema.registry.listener': define(
    'string',
    null,
    'Address of an additional HTTP listener that serves only the schema registry, such as `http://0.0.0.0:8081`. It has the same [authentication](http.md#authentication-and-access-control), keystore and allowed hosts as `samsa.http.listener`, which always serves the registry too.',
  ),
  'samsa.schema.registry.anonymous': define(
    'string',
    null,
    'Replaces `samsa.http.anonymous` for the port of `samsa.schema.registry.listener`.',
    { oneOf: ['allowed', 'never'], importance: 'low' },
  ),
  'samsa.log.level': define('string', 'info', 'Minimum log level.', {
    oneOf: ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'],
    scope: 'cluster-wide',
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
