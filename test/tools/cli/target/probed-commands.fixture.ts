/**
 * Runs the command lines on standard input, and writes their outcomes to stderr. A probe replaces each handler, so that
 * all commands can run without their inputs. The probe prints a line, and then finishes its work with exit code 42.
 */
import { json } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { runCommandLine } from '../../../../lib/tools/cli/run.ts'
import { fullName, SamsaCommand } from '../../../../lib/tools/cli/shared/base-command.ts'

async function probe(): Promise<number> {
  await new Promise((written) => process.stdout.write('working\n', written))
  await setImmediate()
  return 42
}

const realHandlers = process.argv.slice(2)
const setHandler = Reflect.get(SamsaCommand.prototype, 'handler')
SamsaCommand.prototype.handler = function (load, ...first) {
  return setHandler.call(this, realHandlers.includes(fullName(this)) ? load : async () => probe, ...first)
}

const report = process.stderr.write.bind(process.stderr)
const outcomes = []
for (const words of await json(process.stdin)) {
  let [stderr, earlyExit] = ['', undefined]
  process.stderr.write = (text) => Boolean((stderr += String(text)))
  process.exit = (code) => (earlyExit ??= code)
  const code = await runCommandLine(words)
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error')
  outcomes.push({ code: earlyExit ?? code, stderr })
}
report(JSON.stringify(outcomes))
