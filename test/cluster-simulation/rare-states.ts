/**
 * The rare states that the fixed restore seeds must reach, each recognized by a message of a node or of the operator. A
 * change that makes one unreachable would otherwise leave its code untested without any failing test.
 */

/** The states of the restore seeds. */
export const restoreStates = {
  'a node stays out': 'stays out of the cluster',
  'the operator replaces its directory': 'operator: keeps the history of the cluster',
  'the operator recovers from its directory': 'operator: keeps the history of the node',
  'the quorum is recovered': 'operator: recovers',
  'a transaction without a coordinator is aborted': 'aborted a transaction from before the recovery',
  'records are quarantined': 'they were quarantined',
  'a leader without committed records is replaced': 'the leader was missing committed records',
  'a log of a lost topic is kept': 'keeping quarantined logs',
} as const

/** The limits of a restore without `samsa quorum recover`, as docs/operate/recovery.md lists them. */
export const restoreLimits = {
  'limit: records above a saved high watermark are truncated': 'limit: truncated',
  'limit: groups or transactions need a recovery': 'limit: needs repair',
  'limit: records from after the restore are only in directories that were set aside': 'limit: set aside',
  'limit: the voters elect no leader without a recovery': 'operator: no election',
} as const

/** Counts the runs that have reached each state, given the distinct log messages of each run. */
export function countStates(states: Readonly<Record<string, string>>, runs: readonly ReadonlySet<string>[]) {
  return Object.entries(states).map(([state, text]) => ({
    state,
    runs: runs.filter((messages) => [...messages].some((message) => message.includes(text))).length,
  }))
}
