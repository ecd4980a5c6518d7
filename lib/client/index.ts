/** Entry point of the `samsa` package: a Kafka client for Node.js. */
export {
  Admin,
  type ClusterDescription,
  type ConfigEntry,
  type ConfigResource,
  type GroupDescription,
  type GroupListing,
  type NewTopic,
  type Reassignment,
  type TopicDescription,
} from './api/admin.ts'
export {
  type Codec,
  type Decoder,
  type Encoder,
  bytes,
  json,
  type JsonOptions,
  type StandardSchema,
  text,
} from './api/codecs.ts'
export type { JsonNumber } from '../values/json.ts'
export type { AdminOptions, ClientOptions, SaslOptions, TlsOptions } from './api/client-options.ts'
export { Consumer } from './api/consumer.ts'
export type { ConsumerOptions, RebalanceListener } from './api/consumer-options.ts'
export type { ProducerOptions } from './api/producer-options.ts'
export type { FetchEvent, ProduceEvent, RequestEvent } from './api/metrics.ts'
export { Producer, type SendOptions } from './api/producer.ts'
export type {
  Committable,
  GroupMetadata,
  ChangedRecord,
  ConsumerBatch,
  ConsumerRecord,
  MovedRecord,
  Position,
  ProducerRecord,
  RecordMap,
  RecordMetadata,
  TopicPartition,
  Truncation,
} from './api/records.ts'
export { ShareConsumer } from './api/share-consumer.ts'
export type { ShareConsumerOptions, ShareRecord } from './api/share-consumer-options.ts'
export { schemaCodec, type SchemaCodec, type SchemaCodecOptions } from './api/schema-codec.ts'
export { Transaction } from './api/transaction.ts'
export { InvalidRecordError, KafkaError, TransactionError, type TransactionRemedy } from './errors.ts'
