/** The system's shell: /bin/sh, or cmd.exe on Windows. */
import { isWindows } from './system.ts'

/** Quotes a word of a command that the user may paste. cmd.exe and PowerShell both accept double quotes. */
export function quoteForShell(word: string): string {
  if (isWindows) return /^[\w+=:./\\-]+$/.test(word) ? word : `"${word}"`
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}

/** Returns the command with which the user can kill processes. */
export function killCommand(pids: readonly number[]): string {
  return isWindows ? `taskkill /F ${pids.map((pid) => `/PID ${pid}`).join(' ')}` : `kill ${pids.join(' ')}`
}
