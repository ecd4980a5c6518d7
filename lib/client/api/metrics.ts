/**
 * Events that clients publish through node:diagnostics_channel for metrics and tracing. Events are created only while a
 * channel has subscribers.
 */

/** Published on `samsa:request` for each request to a broker, except Produce requests with `acks: 0`. */
export interface RequestEvent {
  readonly clientId: string
  /** Address of the broker. */
  readonly broker: string
  /** The API name, such as `Produce` or `Fetch`. The duration of a fetch includes its wait for records. */
  readonly api: string
  readonly durationMs: number
  /** Set if the request failed without a response. */
  readonly error: Error | undefined
}

/** Published on `samsa:produce` for each batch that was acknowledged or failed permanently. */
export interface ProduceEvent {
  readonly clientId: string
  readonly topic: string
  readonly partition: number
  readonly records: number
  /** Size of the batch before compression. */
  readonly bytes: number
  /** Time since the first record was added to the batch. */
  readonly durationMs: number
  readonly error: Error | undefined
}

/** Published on `samsa:fetch` for each partition that returned records to a `Consumer`. */
export interface FetchEvent {
  readonly clientId: string
  readonly topic: string
  readonly partition: number
  /** Size of the fetched batches as stored on the broker. */
  readonly bytes: number
  /** Number of offsets below the high watermark that this consumer has not fetched yet. */
  readonly lag: number
}
