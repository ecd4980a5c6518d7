/** Paths of the files in the directory of a cluster. */
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { quoteForShell } from '../../platform/shell.ts'

/** Absolute path of the state file. */
export function statePath(dir: string): string {
  return join(resolve(dir), 'cluster.json')
}

/** Absolute path of a node's data directory. */
export function dataPath(dir: string, nodeId: number): string {
  return join(resolve(dir), `node-${nodeId}`)
}

/** Absolute path of a node's log file. */
export function logPath(dir: string, nodeId: number): string {
  return join(resolve(dir), `node-${nodeId}.log`)
}

/** Size at which a node rotates its log file. */
export const maxLogBytes = 10 << 20

/** Absolute path of the previous log file. */
export function olderLogPath(dir: string, nodeId: number): string {
  return `${logPath(dir, nodeId)}.1`
}

/** Absolute path of a node's config file. */
export function configPath(dir: string, nodeId: number): string {
  return join(resolve(dir), `node-${nodeId}.properties`)
}

/** Absolute path of the directory that holds the certificates, keys and passwords of a secure cluster. */
export function securityPath(dir: string): string {
  return join(resolve(dir), 'security')
}

/** Absolute path of the client config of a user. */
export function clientConfigPath(dir: string, user: string): string {
  return join(securityPath(dir), `${user}.properties`)
}

/** Returns the directory in which `samsa up` creates a cluster if `--dir` is not given. */
export function newClusterDir(): string {
  return process.env['SAMSA_DIR'] || '.samsa'
}

/** Returns the cluster directory to use if `--dir` is not given. Like git, it also searches parent directories. */
export function defaultDir(): string {
  const here = newClusterDir()
  if (process.env['SAMSA_DIR']) return here
  for (let dir = here; ; dir = join('..', dir)) {
    if (existsSync(statePath(dir))) return dir
    if (resolve(dir) === resolve(join('..', dir))) return here
  }
}

/**
 * Returns the shell-quoted `--dir` flag to append to a suggested command, or an empty string if none is needed. A
 * cluster in a parent directory needs the flag too, because `samsa up` and `down --wipe` do not search there.
 */
export function dirFlag(dir: string): string {
  if (resolve(dir) === resolve(newClusterDir())) return ''
  const near = relative('.', dir)
  const path = near.startsWith('..') ? resolve(dir) : near || '.'
  return ` --dir ${quoteForShell(path)}`
}
