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
  'a metadata log is quarantined': 'quarantining the metadata log',
  'records are quarantined': 'they were quarantined',
  'a log is ahead of the metadata': 'the log is newer than the metadata',
  'a leader without committed records is replaced': 'the leader was missing committed records',
  'a log of a lost topic is kept': 'keeping quarantined logs',
} as const

/** Counts the runs that have reached each state, given the distinct log messages of each run. */
export function countStates(states: Readonly<Record<string, string>>, runs: readonly ReadonlySet<string>[]) {
  return Object.entries(states).map(([state, text]) => ({
    state,
    runs: runs.filter((messages) => [...messages].some((message) => message.includes(text))).length,
  }))
}
