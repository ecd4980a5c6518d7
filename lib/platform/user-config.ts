/** The place and the permissions of a user's own settings. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { isWindows } from './system.ts'

/** Returns the folder for the settings of programs, or undefined if the user has none, as in some services. */
export function userConfigFolder(): string | undefined {
  const { XDG_CONFIG_HOME: chosen, APPDATA: windows, HOME: home } = process.env
  return chosen || (isWindows ? windows : home && join(home, '.config')) || undefined
}

/** Whether a file's mode gives other users access. Windows has no such mode. */
export function isOpenToOthers(path: string): boolean {
  return !isWindows && (statSync(path).mode & 0o077) !== 0
}
