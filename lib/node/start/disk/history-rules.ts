/** The rules by which a node decides whether its data directory is the one from its last run. They do no I/O. */
import type { Uuid } from '../../../common/ids.ts'
import type { BrokerImage } from '../../metadata/image.ts'
import type { DirectoryHistory, VoterRun } from '../../../../storage/state/directory-history.ts'

const maxRecentRuns = 32
/** The maximum number of voter runs, which keeps a node's hello below the size limit of earlier releases. */
const maxVoterRuns = 32
/**
 * The number of run numbers to skip. It exceeds any plausible difference between two nodes' views of a third node's run
 * number.
 */
const runNumberGap = 1000

/** The history of a directory that has never been started. */
export const emptyHistory: DirectoryHistory = {
  runNumber: 0,
  recentRuns: [],
  firstCheckedRun: 1,
  brokerEpoch: -1,
  origin: null,
  suspicion: null,
  voterRuns: [],
}

/** Adds a run. It must be stored before another node learns the incarnation id. */
export function withRun(history: DirectoryHistory, incarnationId: Uuid): DirectoryHistory {
  const runNumber = history.runNumber + 1
  return {
    ...history,
    runNumber,
    recentRuns: [...history.recentRuns, incarnationId].slice(-maxRecentRuns),
    firstCheckedRun: Math.max(history.firstCheckedRun, runNumber - maxRecentRuns + 1),
  }
}

/** Whether another node remembers a startup from this data directory that is missing from the directory's history. */
export function isUnknownRun(history: DirectoryHistory, seen: VoterRun): boolean {
  return seen.runNumber >= history.firstCheckedRun && !history.recentRuns.includes(seen.incarnationId)
}

/**
 * Advances the run number past `otherRun`, the latest known run on another copy of the directory. Reports
 * of that copy's runs are ignored from then on.
 */
export function supersede(history: DirectoryHistory, otherRun: number): DirectoryHistory {
  const runNumber = Math.max(history.runNumber, otherRun) + runNumberGap
  return { ...history, runNumber, firstCheckedRun: runNumber }
}

/**
 * Whether the broker has registered from another directory since this directory last registered (KIP-966). The run ids
 * cover a process that was killed after its registration, but before it had stored the broker epoch.
 */
export function missedRegistration(history: DirectoryHistory, registered: BrokerImage | undefined): boolean {
  if (registered === undefined) return false
  return registered.brokerEpoch > history.brokerEpoch && !history.recentRuns.includes(registered.incarnationId)
}

/** Records the run of a voter, unless a later run of its directory is known. Returns `history` if nothing changes. */
export function withVoterRun(history: DirectoryHistory, run: VoterRun): DirectoryHistory {
  const previous = history.voterRuns.find(({ nodeId }) => nodeId === run.nodeId)
  if (previous?.directoryId === run.directoryId && previous.runNumber >= run.runNumber) return history
  const others = history.voterRuns.filter((other) => other !== previous)
  return { ...history, voterRuns: [...others, run].slice(-maxVoterRuns) }
}
