/** The identity that Samsa's admin client gives to a change, so that a retry can fence the earlier attempts. */
import type { Uuid } from './ids.ts'

/** One attempt of a call. */
export interface AdminCall {
  readonly id: Uuid
  /** The first attempt has the number 0. */
  readonly attempt: number
}
