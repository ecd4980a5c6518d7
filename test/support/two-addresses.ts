/** Simulates host names with two addresses, as `localhost` often has. Only the DNS lookup is faked. */
import dns from 'node:dns'
import type { Test } from 'tap'

/** Resolves every host name to both loopback addresses. Calls `found` right after the first connection attempt. */
export function resolveBoth(t: Test, found: () => void = () => undefined): void {
  const original = dns.lookup
  t.teardown(() => (dns.lookup = original))
  const lookup = (_host: string, _options: unknown, callback: (error: null, addresses: dns.LookupAddress[]) => void) =>
    setImmediate(() => {
      callback(null, [
        { address: '127.0.0.1', family: 4 },
        { address: '::1', family: 6 },
      ])
      found()
    })
  dns.lookup = lookup as unknown as typeof dns.lookup
}

/** Blocks the event loop for longer than Node.js's default timeout for a connection attempt to one address. */
export function keepBusy(): void {
  const until = performance.now() + 300
  while (performance.now() < until);
}
