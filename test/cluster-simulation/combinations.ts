/** Counts the pairs of faults and mechanisms that have occurred in the same history. */
import type { FaultKind } from './planned-fault.ts'
import type { Outcome } from './run.ts'

/** Faults with the same effect on a node form a family. The first matching pattern applies. */
const families = {
  corruption: /corrupt|damaged|rotting/,
  'lost disks': /replaced|wiped|restored/,
  'slow or failing disks': /disk/,
  'crashes and power losses': /kill|power|crash|interrupted|last-words|left-behind|lost-leader/,
  'pauses and wrong clocks': /pause|clock/,
  'network faults': /isolate|one-way|link|network|deposed|firewall|port|proxy/,
  'client timeouts': /clients/,
  "an operator's changes": /reassignment|returning|new-leaders|rolling/,
}

/** Each mechanism, with the mark that shows that it was active. */
const mechanisms = {
  repair: 'a repair has verified the copy of a batch',
  relay: 'a broker relays a request',
  'held requests': 'a request waits for the lease',
  'changing credentials': 'the controller changes credentials',
  'retried changes': 'the controller receives a duplicate request',
  fencing: 'a broker is fenced',
  transactions: 'a transaction is decided',
  groups: 'a classic group starts a generation',
  compaction: 'compaction removes tombstones or markers',
  truncation: 'a follower truncates its log',
  'moved replicas': 'a replica is removed from a broker',
  'metadata snapshots': 'a snapshot replaces a metadata log',
  'voter changes': 'a voter change is appended',
  backups: 'a backup pauses commits',
}

function familyOf(kind: FaultKind): string {
  const [family] = Object.entries(families).find(([, pattern]) => pattern.test(kind)) ?? []
  if (family === undefined) throw new Error(`the fault ${kind} has no family`)
  return family
}

/** Returns the faults and mechanisms of a history. A fault at a step is left out, because the step may never come. */
export function ingredientsOf({ faults, steps }: Outcome): ReadonlySet<string> {
  return new Set([
    ...faults.filter(({ step }) => step === undefined).map(({ kind }) => familyOf(kind)),
    ...Object.keys(mechanisms).filter((name) => steps.has(mechanisms[name])),
  ])
}

/** Returns every pair with the number of histories that had it, the rarest first. */
export function countPairs(histories: readonly ReadonlySet<string>[]) {
  const names = [...Object.keys(families), ...Object.keys(mechanisms)]
  return names
    .flatMap((one, at) =>
      names.slice(at + 1).map((other) => ({
        pair: `${one} with ${other}`,
        runs: histories.filter((history) => history.has(one) && history.has(other)).length,
      })),
    )
    .sort((a, b) => a.runs - b.runs)
}
