/** Decides whether a peer has a service. Each node lists its services in the handshake. */
import type { Hello, Refused } from './handshake.ts'
import { PeerError, type PeerService } from './types.ts'

/** Whether the handshake has shown that the peer does not have a service. */
export function lacksService(hello: Hello | undefined, service: PeerService): boolean {
  return hello?.services?.includes(service) === false
}

/**
 * Matches the error that releases up to 0.3.0 return for an unknown service. Their hellos list no services, and are
 * identical in 0.2.0 and 0.3.0, so only this text distinguishes a missing service from a failed request.
 */
const legacyUnknownService = /^(?:release \S+ has|there is) no service \d/

/** Returns the error for a request that the peer has rejected. */
export function errorOfRefusal(hello: Hello | undefined, { kind, reason }: Refused): PeerError {
  const isUnsupported = hello?.services === undefined && legacyUnknownService.test(reason)
  return new PeerError(isUnsupported ? 'unsupported' : kind, reason)
}
