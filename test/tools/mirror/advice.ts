/** Follows the advice of `samsa mirror` as an operator would. */
import type { CommandResult } from '../../support/commands.ts'

/** Runs a command. While it fails, runs the command that it advises, and repeats it. Returns the last result. */
export async function followAdvice(
  run: (line: string) => Promise<CommandResult>,
  line: string,
  depth = 0,
): Promise<CommandResult> {
  const result = await run(line)
  const advised = /"samsa (mirror [^"]+)"/.exec(result.stderr)?.[1]
  if (result.code === 0 || advised === undefined || depth > 4) return result
  const remedy = await followAdvice(run, advised.startsWith('mirror reset') ? `${advised} --yes` : advised, depth + 1)
  return remedy.code === 0 ? run(line) : remedy
}
