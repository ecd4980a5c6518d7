/** Replaces the running program, and keeps its process id and standard streams. */
import { isWindows } from './system.ts'

type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never

/** Restarts Node.js with other arguments. It returns only on Windows and before Node.js 22.15, which cannot do that. */
export function replaceProcess(args: readonly string[], env: NodeJS.ProcessEnv): void {
  const { execve, execPath } = process as NodeJS.Process & { readonly execve?: Execve }
  if (!isWindows) execve?.(execPath, [execPath, ...args], env)
}
