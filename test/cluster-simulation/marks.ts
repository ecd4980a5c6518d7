/** Finds the marks in Samsa's source (lib/common/mark.ts), and counts how often histories have reached them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns each mark with the number of runs that have reached it and its total count, the rarest first. */
export function countMarks(runs: readonly ReadonlyMap<string, number>[]) {
  const files = ['lib/node', 'raft', 'storage'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  )
  return files
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => [...readFileSync(file, 'utf8').matchAll(/markReached\(\s*(['"])(.+?)\1/g)])
    .map(([, , mark = '']) => {
      const counts = runs.flatMap((marks) => marks.get(mark) ?? [])
      return { mark, runs: counts.length, total: counts.reduce((sum, count) => sum + count, 0) }
    })
    .sort((a, b) => a.runs - b.runs)
}
