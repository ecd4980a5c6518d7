/** The diagnostics channels on which clients publish events. The event types are defined in api/metrics.ts. */
import { channel } from 'node:diagnostics_channel'

/** Publishes a RequestEvent for each request. */
export const requests = channel('samsa:request')
/** Publishes a ProduceEvent for each batch. */
export const produced = channel('samsa:produce')
/** Publishes a FetchEvent for each fetched partition. */
export const fetched = channel('samsa:fetch')
