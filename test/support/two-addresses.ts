/** Simulates host names with two addresses, as `localhost` often has. Only the DNS lookup is faked. */
import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import type { Test } from 'tap'

/** Resolves every host name to both loopback addresses. Calls `found` right after the first connection attempt. */
export function resolveBoth(t: Test, found: () => void = () => undefined): void {
  const lookup = (_host: string, _options: unknown, callback: (error: null, addresses: dns.LookupAddress[]) => void) =>
    setImmediate(() => {
      callback(null, [
        { address: '127.0.0.1', family: 4 },
        { address: '::1', family: 6 },
      ])
      // Defer the callback, because the caller may pass the addresses on through a promise.
      queueMicrotask(() => process.nextTick(found))
    })
  replaceLookup(t, lookup)
}

/** Replaces `dns.lookup` until the end of the test. */
export function replaceLookup(t: Test, lookup: unknown): void {
  const install = (replacement: unknown): void => {
    dns.lookup = replacement as typeof dns.lookup
    syncBuiltinESMExports()
  }
  const original = dns.lookup
  t.teardown(() => install(original))
  install(lookup)
}

/** Blocks the event loop for longer than Node.js's default timeout for a connection attempt to one address. */
export function keepBusy(): void {
  const until = performance.now() + 300
  while (performance.now() < until);
}
