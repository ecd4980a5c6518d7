/** Maps the `--isolation` flag of `samsa consume` to the client's isolation level. */
import type { ConsumeFlags } from './flags.ts'

/** Returns the client's name for the selected isolation level. */
export function isolationOf({ isolation }: ConsumeFlags): 'readCommitted' | 'readUncommitted' {
  return isolation.endsWith('uncommitted') ? 'readUncommitted' : 'readCommitted'
}
