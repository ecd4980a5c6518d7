/** Settings of the PostgreSQL change data capture connector, with Debezium's names and defaults. */
import { fixed, setting } from '../../types.ts'
import { tlsFactories, tlsModes } from '../sql/tls.ts'

/** The setting definitions. See docs/develop/change-data-capture.md. */
export const postgresSettings = {
  'database.hostname': setting('string', undefined, 'The host name of the PostgreSQL server.'),
  'database.port': setting('int', '5432', 'The port of the PostgreSQL server.', { importance: 'high' }),
  'database.user': setting('string', null, 'The database user, who needs the REPLICATION attribute.', {
    importance: 'high',
  }),
  'database.password': setting('password', null, 'The password of the database user.', { importance: 'high' }),
  'database.dbname': setting('string', undefined, 'The database to capture.'),
  'database.sslmode': setting('string', 'prefer', 'The TLS mode. prefer uses TLS if the server supports it.', {
    oneOf: tlsModes,
    aliases: ['driver.sslmode'],
  }),
  'database.sslrootcert': setting('string', null, 'The file with the CA certificates for verify-ca and verify-full.', {
    aliases: ['driver.sslrootcert'],
  }),
  'database.sslcert': setting('string', null, 'The file with the client certificate.', { aliases: ['driver.sslcert'] }),
  'database.sslkey': setting('string', null, 'The file with the client key, in PEM, PKCS#8 or PKCS#12 format.', {
    aliases: ['driver.sslkey'],
  }),
  'database.sslpassword': setting('password', null, 'The password of the client key.', {
    aliases: ['driver.sslpassword'],
  }),
  'database.sslfactory': setting('string', null, 'The JDBC class that selects how certificates are verified.', {
    oneOf: tlsFactories,
    aliases: ['driver.sslfactory'],
  }),
  'topic.prefix': setting(
    'string',
    undefined,
    'The prefix of the topic names, which have the form PREFIX.SCHEMA.TABLE.',
    {
      aliases: ['database.server.name'],
    },
  ),
  'slot.name': setting('string', 'debezium', 'The replication slot; each connector needs its own.'),
  'publication.name': setting('string', 'dbz_publication', 'The name of the publication.'),
  'publication.autocreate.mode': setting(
    'string',
    'filtered',
    'Which tables a new publication contains, or disabled to never create one.',
    {
      oneOf: ['all_tables', 'filtered', 'disabled'],
    },
  ),
  'publish.via.partition.root': setting(
    'boolean',
    'false',
    'Whether rows of partitions are captured under the name of their root table.',
  ),
  'schema.include.list': setting('list', '', 'Regular expressions for the schemas to capture.', {
    aliases: ['schema.whitelist'],
  }),
  'schema.exclude.list': setting('list', '', 'Regular expressions for the schemas to exclude.', {
    aliases: ['schema.blacklist'],
  }),
  'table.include.list': setting('list', '', 'Regular expressions for the tables to capture, as SCHEMA.TABLE.', {
    aliases: ['table.whitelist'],
  }),
  'table.exclude.list': setting('list', '', 'Regular expressions for the tables to exclude, as SCHEMA.TABLE.', {
    aliases: ['table.blacklist'],
  }),
  'column.include.list': setting('list', '', 'Regular expressions for the columns to capture, as SCHEMA.TABLE.COLUMN.'),
  'column.exclude.list': setting(
    'list',
    '',
    'Regular expressions for the columns to exclude, as SCHEMA.TABLE.COLUMN.',
    { aliases: ['column.blacklist'] },
  ),
  'snapshot.mode': setting('string', 'initial', 'Whether and when to take a snapshot of the existing rows.', {
    oneOf: ['initial', 'initial_only', 'when_needed', 'no_data', 'never'],
  }),
  'snapshot.include.collection.list': setting(
    'list',
    '',
    'Regular expressions for the tables to include in the snapshot. The default is all captured tables.',
  ),
  'snapshot.select.statement.overrides': setting(
    'list',
    '',
    'The tables with a custom snapshot query, which is set in snapshot.select.statement.overrides.SCHEMA.TABLE.',
  ),
  'status.update.interval.ms': setting(
    'string',
    '10000',
    'The interval, at most 10000, for updating the status and checking for new tables.',
  ),
  'message.key.columns': setting('string', null, 'Custom key columns, as SCHEMA.TABLE:COLUMN,COLUMN;…'),
  'skipped.operations': setting('list', 't', 'The operations that produce no event: c, u, d, t or none.', {
    oneOf: ['c', 'u', 'd', 't', 'none'],
  }),
  'tombstones.on.delete': setting('boolean', 'true', 'Whether a delete event is followed by a tombstone.'),
  'decimal.handling.mode': setting('string', 'precise', 'How numeric columns are represented.', {
    oneOf: ['precise', 'double', 'string'],
  }),
  'time.precision.mode': setting(
    'string',
    'adaptive',
    "How times are represented. connect uses Kafka Connect's types, with millisecond precision.",
    {
      oneOf: ['adaptive', 'adaptive_time_microseconds', 'connect'],
    },
  ),
  'binary.handling.mode': setting('string', 'bytes', 'How bytea columns are represented.', {
    oneOf: ['bytes', 'hex', 'base64', 'base64-url-safe'],
  }),
  'interval.handling.mode': setting(
    'string',
    'string',
    'How intervals are represented. numeric uses microseconds and counts a month as 30.4375 days.',
    {
      oneOf: ['numeric', 'string'],
    },
  ),
  'hstore.handling.mode': fixed('text', "hstore columns always use PostgreSQL's text format"),
  'money.fraction.digits': setting(
    'int',
    null,
    "The number of decimal places of money columns. The default is the server's.",
    {
      min: 0,
    },
  ),
  'unavailable.value.placeholder': fixed(
    '__debezium_unavailable_value',
    'Sinks recognize only the default placeholder',
  ),
  'topic.delimiter': fixed('.', 'Use RegexRouter to rename topics'),
  'topic.naming.strategy': fixed('io.debezium.schema.SchemaTopicNamingStrategy', 'Use RegexRouter to rename topics'),
  'field.name.adjustment.mode': fixed('none', 'Fields always have the names of their columns'),
  'provide.transaction.metadata': fixed(
    'false',
    'Transaction events are not supported; source.txId identifies the transaction',
  ),
  converters: fixed('', 'Samsa cannot run Java classes'),
  'post.processors': fixed('', 'Samsa cannot run Java classes'),
  'replica.identity.autoset.values': fixed('', 'Use "alter table … replica identity …" instead'),
} as const
