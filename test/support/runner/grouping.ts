/** Decides which test files share a process. The groups depend only on the files, so that every run has the same. */
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import type { TestRun } from './test-runs.ts'

/** Code that measures its whole process, or changes it for all later tests. */
const needsOwnProcess = [
  /\b(collectGarbage|memoryUsage|poisonReleasedBuffers)\(/,
  /\bObject\.(assign|defineProperties)\((process|globalThis|\w+\.prototype)/,
  /^\w+\.prototype\.\w+ = |\bprocess\.env(\[.*\]|\.\w+) = /m,
  /from '@sinonjs\/fake-timers'|\bloadSimulator\(/,
]

/** Whether a file, or a test helper that it imports, needs its own process. */
function isIsolated(path: string, seen = new Set<string>()): boolean {
  if (!path.startsWith('test/') || seen.has(path) || !existsSync(path)) return false
  seen.add(path)
  const source = readFileSync(path, 'utf8')
  if (needsOwnProcess.some((pattern) => pattern.test(source))) return true
  const imports = [...source.matchAll(/ from '(\..*)'$/gm)].map(([, file]) => posix.join(path, '..', file))
  return imports.some((file) => isIsolated(file, seen))
}

/** Returns one run for the quick files and the samples of each component, and one run for every other file. */
export function groupFiles(names: readonly string[], samples: readonly string[] = []): TestRun[] {
  const groups = new Map<string, string[]>()
  for (const name of [...names, ...samples]) {
    const ownKey = samples.includes(name) ? name.replace(/\.long$/, '') : name
    const isAlone = ownKey.endsWith('.long') || isIsolated(`test/${name}.test.ts`)
    const key = isAlone ? ownKey : /^((node|tools)\/)?[^/]+/.exec(name)[0]
    groups.set(key, [...(groups.get(key) ?? []), name])
  }
  return [...groups].map(([name, files]) =>
    files.length === 1 && !samples.includes(files[0]) ? { name: files[0] } : { name, files },
  )
}
