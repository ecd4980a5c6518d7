/**
 * Configs from public documentation with their original keys and values. Only the addresses are replaced, by the
 * placeholders PG, MYSQL, HTTP and FOLDER. `unknown` lists the keys that the worker is expected to warn about.
 */

/** A config and where it was published. */
export interface PublishedConfig {
  readonly from: string
  readonly name: string
  readonly config: Readonly<Record<string, string>>
  readonly unknown?: readonly string[]
}

const json = 'org.apache.kafka.connect.json.JsonConverter'
const string = 'org.apache.kafka.connect.storage.StringConverter'
const unwrap = 'io.debezium.transforms.ExtractNewRecordState'

/** The configs, keyed by the names that the tests use. */
export const published = {
  fileSink: {
    from: "Apache Kafka's quickstart",
    name: 'local-file-sink',
    config: {
      'connector.class': 'FileStreamSink',
      'tasks.max': '1',
      file: 'FOLDER/test.sink.txt',
      topics: 'connect-test',
    },
  },
  debeziumToPostgres: {
    from: "Debezium's examples: unwrap-smt",
    name: 'jdbc-sink',
    config: {
      'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
      'tasks.max': '1',
      topics: 'customers',
      'connection.url': 'jdbc:postgresql://PG/inventory?user=postgresuser&password=postgrespw',
      transforms: 'unwrap',
      'transforms.unwrap.type': unwrap,
      'transforms.unwrap.drop.tombstones': 'false',
      'auto.create': 'true',
      'insert.mode': 'upsert',
      'delete.enabled': 'true',
      'pk.fields': 'id',
      'pk.mode': 'record_key',
    },
  },
  mysqlUpsert: {
    from: "Confluent's demo-scene: kafka-to-database",
    name: 'sink-jdbc-mysql-01',
    config: {
      'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
      'connection.url': 'jdbc:mysql://MYSQL/demo',
      topics: 'test01',
      'key.converter': string,
      'connection.user': 'connect_user',
      'connection.password': 'asgard',
      'auto.create': 'true',
      'auto.evolve': 'true',
      'insert.mode': 'upsert',
      'pk.mode': 'record_key',
      'pk.fields': 'MESSAGE_KEY',
    },
  },
  sqliteQuickstart: {
    from: "Confluent's quickstart of the JDBC sink",
    name: 'test-sink',
    config: {
      'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
      'tasks.max': '1',
      topics: 'orders',
      'connection.url': 'jdbc:sqlite:FOLDER/test.db',
      'auto.create': 'true',
    },
  },
  debeziumTutorial: {
    from: "Debezium's tutorial",
    name: 'inventory-connector',
    config: {
      'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
      'tasks.max': '1',
      'database.hostname': 'PG_HOST',
      'database.port': 'PG_PORT',
      'database.user': 'postgres',
      'database.password': 'postgres',
      'database.dbname': 'postgres',
      'database.server.name': 'dbserver1',
      'schema.whitelist': 'inventory',
    },
  },
  debeziumUnwrapped: {
    from: 'a gist: Debezium postgres connector config',
    name: 'user',
    config: {
      'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
      'database.hostname': 'PG_HOST',
      'database.port': 'PG_PORT',
      'database.user': 'postgres',
      'database.password': 'postgres',
      'database.server.name': 'user',
      'database.dbname': 'users',
      'tasks.max': '1',
      'plugin.name': 'pgoutput',
      'topic.prefix': 'user',
      'table.include.list': 'public.user',
      transforms: 'unwrap',
      'transforms.unwrap.type': unwrap,
      'transforms.unwrap.add.fields': 'op',
      'transforms.unwrap.delete.handling.mode': 'none',
      'transforms.unwrap.drop.tombstones': 'false',
      'transforms.unwrap.operation.header': 'true',
    },
    unknown: ['transforms.unwrap.operation.header'],
  },
  aivenHttp: {
    from: "Aiven's HTTP sink",
    name: 'http-sink-test',
    config: {
      'connector.class': 'io.aiven.kafka.connect.http.HttpSinkConnector',
      'topics.regex': 'domain_a.*',
      'http.authorization.type': 'none',
      'http.url': 'HTTP',
      'batching.enabled': 'true',
      'batch.max.size': '2',
      'tasks.max': '1',
      'key.converter': string,
      'value.converter': json,
    },
  },
  confluentHttp: {
    from: "Confluent's HTTP sink with basic authentication",
    name: 'JsonHttpSink',
    config: {
      topics: 'json-topic',
      'tasks.max': '1',
      'connector.class': 'io.confluent.connect.http.HttpSinkConnector',
      'key.converter': string,
      'value.converter': json,
      'value.converter.schemas.enable': 'false',
      'confluent.topic.bootstrap.servers': 'broker:9092',
      'confluent.topic.replication.factor': '1',
      'reporter.bootstrap.servers': 'broker:9092',
      'http.api.url': 'HTTP/api/messages',
      'auth.type': 'BASIC',
      'connection.user': 'admin',
      'connection.password': 'password',
    },
    unknown: ['reporter.bootstrap.servers'],
  },
  debeziumToElasticsearch: {
    from: "Debezium's examples: unwrap-smt",
    name: 'elastic-sink',
    config: {
      'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
      'tasks.max': '1',
      topics: 'customers',
      'connection.url': 'HTTP',
      transforms: 'unwrap,key',
      'transforms.unwrap.type': unwrap,
      'transforms.unwrap.drop.tombstones': 'false',
      'transforms.key.type': 'org.apache.kafka.connect.transforms.ExtractField$Key',
      'transforms.key.field': 'id',
      'key.ignore': 'false',
      'behavior.on.null.values': 'delete',
    },
  },
  opensearchQuickstart: {
    from: "Aiven's quickstart of the OpenSearch sink",
    name: 'opensearch-sink',
    config: {
      'connector.class': 'io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector',
      'tasks.max': '1',
      topics: 'test-opensearch-sink',
      'key.ignore': 'true',
      'connection.url': 'HTTP',
      'type.name': 'kafka-connect',
    },
  },
} as const satisfies Readonly<Record<string, PublishedConfig>>
