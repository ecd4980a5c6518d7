/**
 * A file system of its own for a test, which it can fill: a tmpfs that only the commands of a script see, where the
 * system lets users make one.
 */
import { spawnSync } from 'node:child_process'

/** Words before a shell command that lets it mount what nobody else sees. */
export const withOwnMounts = ['unshare', '-Urm', 'sh', '-c'] as const

const tried = spawnSync(withOwnMounts[0], [...withOwnMounts.slice(1), 'mount -t tmpfs none /tmp'], { encoding: 'utf8' })

/** For `skip` of a test: false, or why there is none. */
export const noSmallDisk: string | false =
  tried.status === 0 ? false : `cannot mount a file system: ${(tried.error?.message ?? tried.stderr).trim()}`
