/** The requests of a schema registry, and their effects. */

/** A request of the registry's REST API. */
export interface RegistryRequest {
  readonly method: string
  /** The percent-encoded path, with the query. */
  readonly path: string
  readonly body?: Buffer | undefined
}

export interface RegistryResponse {
  readonly status: number
  readonly body: string
}

/** Sends a request, and resolves with any HTTP response. Rejects with KafkaError if there is none. */
export type RegistryTransport = (request: RegistryRequest) => Promise<RegistryResponse>

/** Splits a list of URLs, whose passwords may contain commas. */
export function registryUrls(list: string): readonly string[] {
  return list.trim().split(/\s*,\s*(?=https?:\/\/)/i)
}

/** Whether a request leaves the registry unchanged. Lookups and compatibility checks use POST. */
export function isRegistryRead({ method, path }: RegistryRequest): boolean {
  // A proxy in front of the registry may decode a slash, which would turn a lookup into a registration.
  const lookup = /^\/(subjects\/[^/?]+|compatibility\/subjects\/[^/?]+\/versions(\/[\w-]+)?)(\?|$)/
  return method === 'GET' || (method === 'POST' && lookup.test(path.replaceAll(/%2f/gi, '/')))
}
