/**
 * Identifies the operating system. Only the files in this folder may import this module. All other code calls their
 * functions, and therefore contains no platform checks.
 */

export const isWindows = process.platform === 'win32'
export const isMacOs = process.platform === 'darwin'
export const isLinux = process.platform === 'linux'

/** Returns the path of a program that is part of Windows. A bare name would also match files in the current folder. */
export function windowsProgram(name: string): string {
  return `${process.env['SystemRoot'] ?? String.raw`C:\Windows`}\\System32\\${name}`
}
