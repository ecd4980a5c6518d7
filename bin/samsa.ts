/** The program. cached-start.ts runs it as a script, which cannot `await` at its top level. */
import { runCommandLine } from '../lib/tools/cli/run.ts'

void runCommandLine(process.argv.slice(2)).then((code) => (process.exitCode = code))
