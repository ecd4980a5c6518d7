/**
 * The rare states that the fixed seeds must reach, each recognized by a log message of a node. A change that makes one
 * unreachable would otherwise leave its code untested without any failing test.
 */

/** The states of the ordinary seeds. */
export const faultStates = {
  'a snapshot replaces a metadata log': 'metadata snapshot installed',
  'a leader of the quorum resigns because of its disk': 'disk write stalled: resigning as leader',
  'a corrupt log is fetched again': 'log is damaged: deleting it',
  'a broker reports lost records': 'stored logs may be incomplete',
  'a directory is found to be outdated': 'the data directory is not the one that this node last used',
  'a broker loses contact with the controller': 'lost contact with the controller',
  'a disk is full': 'disk full: refusing appends',
  'a coordinator reloads its state': 'may differ from the log',
  'a voter is replaced': 'request to change the voters succeeded',
} as const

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

/** The limits of a restore without `samsa quorum recover`, as docs/recovery.md lists them. */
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
