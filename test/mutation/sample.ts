/** Draws a random sample from the mutants of the code that keeps data safe. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { findMutants, type Mutant } from './mutants.ts'

/** The folders and files that are mutated by default. */
export const safetyCode: readonly string[] = [
  'raft',
  'storage',
  'lib/node/authorizer',
  'lib/node/broker/leadership',
  'lib/node/broker/produce',
  'lib/node/broker/divergence',
  'lib/node/broker/replication',
  'lib/node/broker/transactions',
  'lib/node/coordinator/transactions',
  'lib/node/quorum',
  'lib/node/replication',
  'lib/node/server/apis/shared/writable-topics.ts',
  'lib/node/server/security/authorization.ts',
]

export interface Selection {
  readonly seed: string
  readonly count: number
  readonly paths: readonly string[]
  /** Limits the sample to the lines that `git diff` reports for this range, which must end at the checked-out code. */
  readonly commits: string | undefined
}

export interface SampledMutant extends Mutant {
  /** A hash of the seed and the change. Unrelated edits leave it, and therefore most of a sample, unchanged. */
  readonly id: string
}

const git = (...words: string[]): string => execFileSync('git', words, { encoding: 'utf8' })

/** Lists the files below the paths that exist and that git does not ignore. */
export function listFiles(paths: readonly string[]): string[] {
  const list = (...flags: string[]): string[] => git('ls-files', '-z', ...flags, '--', ...paths).split('\0')
  const deleted = new Set(list('--deleted'))
  return list('--cached', '--others', '--exclude-standard')
    .filter((file) => !deleted.has(file))
    .sort()
}

function changedLines(commits: string, file: string): number[] {
  const hunks = git('diff', '--unified=0', commits, '--', file).matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))?/gm)
  return [...hunks].flatMap(([, first, count]) =>
    Array.from({ length: Number(count ?? 1) }, (_, index) => Number(first) + index),
  )
}

/** Returns the sample in a random order, so that every prefix of it is a fair sample too. */
export async function drawSample({ seed, count, paths, commits }: Selection): Promise<SampledMutant[]> {
  const all: SampledMutant[] = []
  for (const file of listFiles(paths).filter((path) => path.endsWith('.ts'))) {
    const lines = commits === undefined ? undefined : changedLines(commits, file)
    if (lines?.length === 0) continue
    const occurrences = new Map<string, number>()
    for (const mutant of await findMutants(file, readFileSync(file, 'utf8'))) {
      const key = [seed, file, mutant.original, mutant.replacement].join('\n')
      const occurrence = (occurrences.get(key) ?? 0) + 1
      occurrences.set(key, occurrence)
      const id = createHash('sha256').update(`${key}\n${occurrence}`).digest('hex').slice(0, 10)
      if (lines?.includes(mutant.line) ?? true) all.push({ ...mutant, id })
    }
  }
  console.log(`Drawing ${Math.min(count, all.length)} of ${all.length} mutants with seed ${seed}.`)
  return all.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, count)
}
