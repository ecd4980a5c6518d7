/** The database, its changes, and the configs with which Samsa's records are compared to Debezium's. */

/** The statements that run before a connector starts. */
export const setup = [
  `create table customers (id int primary key, name text not null, email text, currency text default 'EUR')`,
  'alter table customers replica identity full',
  'create table orders (id bigint primary key, total numeric(10,2), placed timestamp, day date, lap time(3), receipt bytea)',
  'create table "aufträge" (id int primary key)',
  'create table events (id int primary key) partition by range (id)',
  'create table events_1 partition of events for values from (0) to (10)',
  'create table events_2 partition of events for values from (10) to (20)',
  `create table outbox (id uuid primary key, aggregatetype text not null, aggregateid text, type text, payload jsonb,
    created timestamp, version int, shard int, raw bytea)`,
  "insert into customers values (1, 'first', 'first@example.com', 'USD')",
  `insert into orders values (1, -1.28, '1985-06-01 12:00:00.123456', '1970-01-20', '00:01:10', '\\xfbff')`,
]

const event = (id: number, payload: string) =>
  `insert into outbox values ('00000000-0000-0000-0000-00000000000${id}', 'order', '${id}', 'Placed', ${payload},
    '2020-01-02 03:04:05.678901', 2, 0, 'raw')`

/** The statements that run while a connector streams. */
export const changes = [
  "insert into customers values (2, 'second', null, 'GBP')",
  "update customers set name = 'changed' where id = 1",
  'delete from customers where id = 2',
  'insert into orders (id, total) values (9007199254740993, 12.5)',
  'update orders set id = 2 where id = 1',
  'truncate orders',
  'insert into "aufträge" values (1)',
  'insert into events values (1), (11)',
  event(
    1,
    `'{"id": 1, "big": 9007199254740993, "note": null, "total": 1.5, "lines": [{"sku": "a"}, {"sku": "b", "count": 2}]}'`,
  ),
  event(2, 'null'),
  event(3, `'{"tags": [], "paid": true}'`),
  "update outbox set type = 'Changed' where aggregateid = '1'",
  'delete from outbox',
]

const json = 'org.apache.kafka.connect.json.JsonConverter'
const string = 'org.apache.kafka.connect.storage.StringConverter'
const kafka = 'org.apache.kafka.connect.transforms'

/** The settings that every config starts from. */
export const common = {
  'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
  'plugin.name': 'pgoutput',
  'topic.prefix': 'shop',
  'table.include.list': 'public.customers,public.orders',
  'publication.autocreate.mode': 'filtered',
  'key.converter': json,
  'key.converter.schemas.enable': 'false',
  'value.converter': json,
  'value.converter.schemas.enable': 'false',
}

const transform = (alias: string, type: string, settings = {}) =>
  Object.fromEntries(Object.entries({ type, ...settings }).map(([key, value]) => [`transforms.${alias}.${key}`, value]))
const unwrap = (settings = {}) => ({
  transforms: 'unwrap',
  ...transform('unwrap', 'io.debezium.transforms.ExtractNewRecordState', settings),
})
const outbox = (settings = {}) => ({
  'table.include.list': 'public.outbox',
  transforms: 'outbox',
  ...transform('outbox', 'io.debezium.transforms.outbox.EventRouter', settings),
})
const deletes = (mode: string) => unwrap({ 'delete.tombstone.handling.mode': mode })
const customers = { 'table.include.list': 'public.customers' }
const schemas = { 'key.converter.schemas.enable': 'true', 'value.converter.schemas.enable': 'true' }

/** The configs, keyed by a name that is also valid for a replication slot. */
export const configs: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  envelope: {},
  no_snapshot: { 'snapshot.mode': 'no_data', 'tombstones.on.delete': 'false' },
  truncates: { 'skipped.operations': 'none' },
  skipped_updates: { ...customers, 'skipped.operations': 'u' },
  custom_key: { ...customers, 'message.key.columns': 'public.customers:name', 'column.exclude.list': '.*email' },
  unwrap: unwrap(),
  unwrap_schemas: { ...unwrap(), ...schemas },
  unwrap_without_tombstones: { ...unwrap(), 'tombstones.on.delete': 'false', 'skipped.operations': 'none' },
  unwrap_drop: deletes('drop'),
  unwrap_rewrite: deletes('rewrite'),
  unwrap_rewrite_tombstone: deletes('rewrite-with-tombstone'),
  unwrap_to_tombstone: deletes('delete-to-tombstone'),
  unwrap_metadata: unwrap({ 'add.fields': 'op,table,source.schema:origin', 'add.headers': 'op' }),
  strings: { ...unwrap(), 'decimal.handling.mode': 'string', 'binary.handling.mode': 'hex' },
  connect_times: { ...unwrap(), 'decimal.handling.mode': 'double', 'time.precision.mode': 'connect' },
  numeric_decimals: { ...unwrap(), 'value.converter.decimal.format': 'NUMERIC', 'binary.handling.mode': 'base64' },
  routed: {
    ...unwrap(),
    transforms: 'unwrap,route,key',
    ...transform('route', `${kafka}.RegexRouter`, { regex: '([^.]+)\\.([^.]+)\\.([^.]+)', replacement: '$3' }),
    ...transform('key', `${kafka}.ExtractField$Key`, { field: 'id' }),
    'key.converter': string,
  },
  umlaut: { ...unwrap(), 'table.include.list': 'public.auftr.*' },
  partition_root: { ...unwrap(), 'table.include.list': 'public.events', 'publish.via.partition.root': 'true' },
  partition_excluded: { ...unwrap(), 'table.include.list': '', 'table.exclude.list': 'public.events_2,public.[aco].*' },
  outbox: outbox(),
  outbox_strings: {
    ...outbox({
      'route.topic.replacement': '${routedByValue}.events',
      'table.fields.additional.placement': 'type:header:eventType',
    }),
    'key.converter': string,
    'value.converter': string,
  },
  outbox_expanded: outbox({ 'table.expand.json.payload': 'true', 'route.tombstone.on.empty.payload': 'true' }),
  outbox_nulls: outbox({ 'table.expand.json.payload': 'true', 'table.json.payload.null.behavior': 'optional_bytes' }),
  outbox_expanded_schemas: { ...outbox({ 'table.expand.json.payload': 'true' }), ...schemas },
  outbox_envelope: {
    ...outbox({
      'table.fields.additional.placement': 'type:envelope:eventType,shard:partition,version:header',
      'table.field.event.timestamp': 'created',
      'table.field.event.schema.version': 'version',
    }),
    ...schemas,
  },
  outbox_bytes: {
    ...outbox({ 'table.field.event.payload': 'raw', 'table.field.event.key': 'id', 'route.by.field': 'type' }),
    'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
  },
}
