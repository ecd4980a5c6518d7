/** The lines of `samsa status` about the scrubbers. */
import type { StoreEntry } from '../../../common/health/facts.ts'
import { duration, plural } from '../../../common/quantities.ts'

/** Returns the age of each broker's last pass once there has been one, and their findings. */
export function scrubNotes(stores: readonly StoreEntry[]): readonly string[] {
  const scrubbers = stores.flatMap(({ broker, scrubber }) => (scrubber ? [{ broker, ...scrubber }] : []))
  const ages = scrubbers.map(
    ({ broker, lastPassAgeMs }) =>
      `node ${broker} ${lastPassAgeMs === null ? 'not yet' : `${duration(lastPassAgeMs)} ago`}`,
  )
  return [
    ...(scrubbers.some(({ lastPassAgeMs }) => lastPassAgeMs !== null)
      ? [`Last complete scrub: ${ages.join(', ')}.`]
      : []),
    ...scrubbers.flatMap(({ broker, findings, lastFinding, unrepairedLogs }) =>
      lastFinding === null
        ? []
        : `The scrubber of node ${broker} has found ${plural(findings, 'corrupt log')}, most recently ${lastFinding}. ` +
          (unrepairedLogs === 0
            ? 'That node has no known corruption any more, but check its disk.'
            : `${plural(unrepairedLogs, 'log is', 'logs are')} not repaired yet.`),
    ),
  ]
}
