/** Detects nodes that run another build. A node loads code on demand, so it breaks once its files are replaced. */
import { readFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { nodeNames } from '../../common/enumeration.ts'
import { findInstalledFile } from '../../platform/installation.ts'
import { systemCode } from '../common/failure.ts'
import { dirFlag } from './cluster-files.ts'

/** The build that a process was started from. */
export interface StartedBuild {
  /** An earlier release keeps this record when it restarts a node, so the record names its process. */
  readonly pid: number | null
  /** The entry point. It refers to all other code by content hash, so its checksum identifies the build. */
  readonly path: string
  readonly checksum: number | null
}

/** Returns the build of this command. */
export function ownBuild(): Omit<StartedBuild, 'pid'> {
  const path = findInstalledFile('dist/bin/program.js') ?? ''
  return { path, checksum: checksumOf(path) }
}

function checksumOf(path: string): number | null {
  try {
    return crc32(readFileSync(path))
  } catch (error) {
    if (systemCode(error) === undefined) throw error
    return null
  }
}

/** Returns the ids of the running nodes whose build differs from this command's, or is no longer installed. */
export function outdatedNodes(
  running: readonly { readonly id: number; readonly pid: number | null; readonly build?: StartedBuild | undefined }[],
): readonly number[] {
  const { checksum } = ownBuild()
  return running
    .filter(
      ({ pid, build }) => build?.pid !== pid || build.checksum !== checksum || checksumOf(build.path) !== checksum,
    )
    .map(({ id }) => id)
}

/** Returns the warning about outdated nodes, if there are any. */
export function outdatedWarnings(ids: readonly number[], dir: string): readonly string[] {
  if (ids.length === 0) return []
  const subject = `${nodeNames(ids)} ${ids.length === 1 ? 'runs' : 'run'}`
  return [
    `Warning: ${subject} another build of Samsa, and may fail if its files were replaced. Run "samsa restart${dirFlag(dir)}".`,
  ]
}
