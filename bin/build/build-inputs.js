/** Remembers from which sources dist/ was built, so that a test run can skip a build that would change nothing. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { filesIn } from './project-files.js'

const recordPath = 'dist/inputs.sha256'

/** Hashes the contents of the sources, because a checkout or a copy can give a changed file an older time. */
export function hashInputs() {
  const hash = createHash('sha256')
  const sources = ['bin/build', 'bin/runtime', 'lib', 'raft', 'storage'].flatMap(filesIn).sort()
  for (const path of ['package.json', 'package-lock.json', 'tsconfig.json'].filter(existsSync).concat(sources))
    hash.update(`\0${path}\0`).update(readFileSync(path))
  return hash.digest('hex')
}

export const isBuiltFrom = (inputs) => existsSync(recordPath) && readFileSync(recordPath, 'utf8') === inputs

/** Marks dist/ as outdated, so that the next run repeats a build that has failed or was interrupted. */
export const forgetInputs = () => rmSync(recordPath, { force: true })

export const recordInputs = (inputs) => writeFileSync(recordPath, inputs)
