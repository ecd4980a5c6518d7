/** Settings of the SQL sink. They use the same names as Confluent's JDBC sink, with Debezium's names as aliases. */
import { fixed, setting } from '../../types.ts'

/** The setting definitions. See docs/develop/connectors.md. */
export const sqlSettings = {
  'connection.url': setting('string', undefined, 'The database URL, such as jdbc:postgresql://localhost:5432/shop.'),
  'connection.user': setting('string', null, 'The database user.', { aliases: ['connection.username'] }),
  'connection.password': setting('password', null, 'The password of the database user.'),
  'insert.mode': setting('string', 'insert', 'Whether records are inserted, upserted or only update existing rows.', {
    oneOf: ['insert', 'upsert', 'update'],
    importance: 'high',
  }),
  'pk.mode': setting('string', 'none', 'Where the primary key comes from.', {
    oneOf: ['none', 'kafka', 'record_key', 'record_value'],
    aliases: ['primary.key.mode'],
  }),
  'pk.fields': setting('list', '', 'The columns of the primary key.', { aliases: ['primary.key.fields'] }),
  'fields.whitelist': setting('list', '', 'The fields to write. The default is all fields.'),
  'delete.enabled': setting('boolean', 'false', 'Whether records with a null value delete rows.'),
  'auto.create': setting('boolean', 'false', 'Whether missing tables are created.'),
  'auto.evolve': setting('boolean', 'false', 'Whether missing columns are added.'),
  'schema.evolution': setting('string', 'none', 'basic enables both auto.create and auto.evolve.', {
    oneOf: ['none', 'basic'],
  }),
  'table.name.format': setting('string', '${topic}', 'The table name, optionally preceded by a schema and a dot.', {
    aliases: ['collection.name.format'],
  }),
  'batch.size': setting('int', '3000', 'The maximum number of rows per statement.', { min: 1 }),
  'quote.sql.identifiers': setting(
    'string',
    'always',
    'Whether identifiers keep their case. With "never", they are lowercase in PostgreSQL.',
    {
      oneOf: ['always', 'never', 'true', 'false'],
      aliases: ['quote.identifiers'],
    },
  ),
  'db.timezone': setting('string', 'UTC', 'The time zone for writing times. Only UTC is supported.', {
    oneOf: ['UTC', 'GMT', 'Z', 'Etc/UTC'],
    aliases: ['use.time.zone'],
  }),
  'time.units': setting(
    'list',
    '',
    'The units of untyped numbers for date and time columns, each as UNIT, COLUMN:UNIT or TABLE.COLUMN:UNIT.',
  ),
  'truncate.enabled': fixed('false', 'Tables are never truncated'),
  'field.include.list': fixed('', 'Use fields.whitelist instead'),
  'field.exclude.list': fixed('', 'Use fields.whitelist instead'),
  'offsets.table': setting(
    'string',
    'samsa_connect_offsets',
    'The table that stores offsets for exactly-once delivery. If empty, delivery is at least once.',
  ),
} as const
