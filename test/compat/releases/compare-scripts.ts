/** Runs the scripts with several builds, and prints the steps whose results differ from the expected ones. */
import { spawnSync } from 'node:child_process'
import { playScripts } from './scripts.ts'

/** Returns whether the first build has all expected results. `programs` has the program of each build by name. */
export async function compareScripts(programs: ReadonlyMap<string, string>): Promise<boolean> {
  const failures: number[] = []
  for (const [build, program] of programs) {
    const results = await playScripts(async (words, { env, ...options }) => {
      const { status, stdout } = spawnSync(process.execPath, [program, ...words], {
        ...options,
        env: { ...process.env, ...env },
        encoding: 'utf8',
      })
      return { code: status, stdout }
    })
    const different = results.filter(({ actual, expected }) => actual !== expected)
    console.log(`${build}: ${results.length - different.length} of ${results.length} steps have the expected result.`)
    for (const { name, actual, expected } of different) console.log(`  ${name}\n    ${actual} instead of ${expected}`)
    failures.push(different.length)
  }
  return failures[0] === 0
}
