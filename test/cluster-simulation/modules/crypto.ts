/** Replaces node:crypto. Random values come from the seed, and nothing runs in the thread pool. */
import * as real from 'node:crypto'
import { currentWorld } from '../world/world.ts'

export const { constants, createHash, createHmac, createPrivateKey, createPublicKey } = real
export const { pbkdf2Sync, timingSafeEqual, verify, X509Certificate } = real

export const randomInt = (bound: number): number => currentWorld().events.current.random.below(bound)
export const randomBytes = (count: number): Buffer => currentWorld().events.current.random.bytes(count)

export function pbkdf2(
  password: string | Buffer,
  salt: string | Buffer,
  iterations: number,
  bytes: number,
  digest: string,
  done: (error: Error | null, key: Buffer) => void,
): void {
  const key = pbkdf2Sync(password, salt, iterations, bytes, digest)
  currentWorld().events.after(0, () => done(null, key))
}
