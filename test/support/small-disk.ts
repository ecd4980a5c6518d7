/**
 * Supports tests that fill a disk. They mount a tmpfs in a private mount namespace, if the system allows unprivileged
 * users to create one.
 */
import { spawnSync } from 'node:child_process'

/** Command prefix that runs a shell command in a private mount namespace. */
export const withOwnMounts = ['unshare', '-Urm', 'sh', '-c'] as const

const tried = spawnSync(withOwnMounts[0], [...withOwnMounts.slice(1), 'mount -t tmpfs none /tmp'], { encoding: 'utf8' })

/** Value for a test's `skip` option: the reason why a tmpfs cannot be mounted, or false if it can. */
export const noSmallDisk: string | false =
  tried.status === 0 ? false : `cannot mount a file system: ${(tried.error?.message ?? tried.stderr).trim()}`
