/** Planted bugs that the administration job must detect. Release 0.7.0 had all of them. */
import type { Mutant } from '../mutant.ts'

export const administrationMutants: readonly Mutant[] = [
  {
    name: 'abandoned-change-runs',
    about: 'a resumed broker runs a change whose client has left',
    file: 'lib/node/server/network/connection.ts',
    edits: [['this.#leftAt < Infinity &&', 'false &&']],
  },
  {
    name: 'attempt-outlives-retry',
    about: 'a delayed attempt takes effect after its call has returned',
    file: 'lib/node/controller/client-changes.ts',
    edits: [['call.attempt < latest', 'false']],
  },
  {
    name: 'revoked-password-relayed',
    about: 'a client of a stale broker can change the cluster with a revoked password',
    file: 'lib/node/server/network/stale-requests.ts',
    // The broker and the controller both check a provisional session, so the bug is that the session is not marked.
    edits: [['this.#isLeased ? undefined :', 'true ? undefined :']],
  },
]
