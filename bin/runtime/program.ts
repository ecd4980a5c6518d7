/** The entry point of the command. cached-start.ts runs it as a script, so it cannot use top-level `await`. */
import { runCommandLine } from '../../lib/tools/cli/run.ts'

void runCommandLine(process.argv.slice(2)).then((code) => (process.exitCode = code))
