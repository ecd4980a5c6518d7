/** Formats lists for use in sentences. */

/** Formats node ids as `node 1`, `nodes 1 and 2`, or `nodes 1, 2 and 3`. */
export function nodeNames(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'node' : 'nodes'} ${enumeration(ids.map(String))}`
}

/** Joins words as `a`, `a and b`, or `a, b and c`. */
export function enumeration(parts: readonly string[]): string {
  return parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`
}
