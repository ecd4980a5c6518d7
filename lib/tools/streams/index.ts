/** The `samsa/streams` entry point: the stream processing API and its test driver, `trial`. */
export {
  type Codec,
  type Decoder,
  type Encoder,
  bytes,
  json,
  type StandardSchema,
  text,
} from '../../client/api/codecs.ts'
export { schemaCodec, type SchemaCodec, type SchemaCodecOptions } from '../../client/api/schema-codec.ts'
export type { About, WindowBounds } from './core/graph.ts'
export type { Duration } from './duration.ts'
export {
  type JoinWindow,
  type Program,
  program,
  type ProgramOptions,
  type Stream,
  type Table,
  type TableOptions,
  type Window,
  type Windowed,
  type Windows,
} from './program.ts'
export { sql, type SqlOptions } from './sql.ts'
export type { RunOptions } from './worker/run.ts'
export { type AnyFields, type SendOptions, type Trial, trial, type TrialOptions, type TrialRecord } from './trial.ts'
