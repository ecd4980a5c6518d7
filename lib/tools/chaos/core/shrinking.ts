/** Searches for a small set of faults that still fails, by delta debugging (Zeller and Hildebrandt, 2002). */

type Faults = readonly number[]

/**
 * Yields sets of faults, and expects to be told whether each has failed. Each set is smaller than the last one that
 * failed. Real runs take long, so the search begins with the suspect, alone and then with its predecessors.
 */
export function* smallerSets(all: Faults, suspect: number | undefined): Generator<Faults, void, boolean> {
  const passed = new Set<string>()
  let current = all
  function* tryEach(candidates: readonly Faults[]): Generator<Faults, boolean, boolean> {
    for (const candidate of candidates) {
      if (candidate.length === current.length || passed.has(candidate.join())) continue
      if (yield candidate) {
        current = candidate
        return true
      }
      passed.add(candidate.join())
    }
    return false
  }
  if (suspect !== undefined) yield* tryEach([[suspect], all.filter((fault) => fault <= suspect).slice(-3)])
  for (let parts = 2; current.length > 1;) {
    const chunks = split(current, parts)
    const complements = chunks.map((chunk) => current.filter((fault) => !chunk.includes(fault)))
    if (yield* tryEach(chunks)) parts = 2
    else if (yield* tryEach(complements)) parts = Math.max(2, parts - 1)
    else if (parts >= current.length) return
    else parts = Math.min(current.length, 2 * parts)
  }
}

function split(faults: Faults, parts: number): readonly Faults[] {
  const startOf = (part: number): number => Math.floor((part * faults.length) / parts)
  return Array.from({ length: parts }, (_, part) => faults.slice(startOf(part), startOf(part + 1)))
}
