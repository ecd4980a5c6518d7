/** Decides whether a peer has a service. Each node lists its services in the handshake. */
import type { Hello, Refused } from './handshake.ts'
import { PeerError, type PeerService } from './types.ts'

/** Whether the handshake has shown that the peer does not have a service. */
export function lacksService(hello: Hello | undefined, service: PeerService): boolean {
  return hello?.services?.includes(service) === false
}

/**
 * The responses of releases up to 0.3.0 to a request for an unknown service. They list no services, and 0.2.0 and 0.3.0
 * send identical hellos, so nothing else distinguishes a missing service from a failed request.
 */
const legacyUnknownService = /^(?:release \S+ has|there is) no service \d/

/** Returns the error for a request that the peer has rejected. */
export function errorOfRefusal(hello: Hello | undefined, { kind, reason }: Refused): PeerError {
  const isUnsupported = hello?.services === undefined && legacyUnknownService.test(reason)
  return new PeerError(isUnsupported ? 'unsupported' : kind, reason)
}
