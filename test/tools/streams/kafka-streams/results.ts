/** The format of results.txt. Each seed has a line: a digest, or the full results if Samsa's are known to differ. */
import { createHash } from 'node:crypto'

export const resultsFile = 'test/tools/streams/kafka-streams/results.txt'

/** The histories whose results differ, by the reason that docs/develop/streams.md gives. */
export const differences = {
  sessionBoundary: [
    44, 224, 275, 414, 464, 554, 745, 814, 845, 1104, 1145, 1384, 1404, 1475, 1494, 1544, 1615, 1704, 1744, 1864, 1945,
    1975,
  ],
  joinWaitsForRepartition: [287, 477, 726, 1346, 1486, 1567, 1846],
  unmatchedAtWindowClose: [187, 527, 1047, 1277, 1337],
  finalAfterFilter: [11, 153, 355, 403, 761, 783, 795, 903, 1203, 1313, 1381, 1383, 1541, 1655, 1763, 1955],
}
export const different = Object.values(differences).flat()

/** Sorts results, and removes the results of the last record, which only closes the windows of the others. */
function comparable(results: readonly string[]): readonly string[] {
  return results.filter((result) => !/^(z |99\+|$)/.test(result)).sort()
}

/** Returns the line for a history's results. */
export function lineOf(seed: number, results: readonly string[]): string {
  const full = comparable(results).join(';')
  return different.includes(seed) ? full : createHash('sha256').update(full).digest('base64url').slice(0, 8)
}
