/**
 * Runs test scripts against a core. A script is a text file of commands, followed by a line of dashes and the expected
 * output. UPDATE=1 writes the actual output into the scripts. Review the diff, and commit only changes that you can
 * explain. SCRIPT=name runs a single script.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'

/** Executes the commands of a script, and returns the output lines of each. */
export interface Stage {
  run(command: string): readonly string[]
}

/** Runs a script, and returns its text with the expected output replaced by the actual output. */
function replay(stage: Stage, text: string): string {
  return text
    .split(/\n\n+/)
    .map((block) => {
      const lines = block.split('\n').filter((line) => line !== '')
      const end = lines.indexOf('----')
      const commands = end < 0 ? lines : lines.slice(0, end)
      const printed = commands.flatMap((line) => (line.startsWith('#') ? [] : stage.run(line.replace(/\s+#.*$/, ''))))
      return [...commands, ...(printed.length > 0 ? ['----', ...printed] : [])].join('\n')
    })
    .join('\n\n')
}

/** Defines a test that runs every script in the folder on a new stage, and compares the output. */
export function testScripts(title: string, folder: string, open: () => Stage): void {
  const wanted = process.env['SCRIPT'] ?? ''
  const names = readdirSync(folder).filter((name) => name.endsWith('.txt') && name.includes(wanted))
  void test(title, (t) => {
    t.ok(names.length > 0, 'there are scripts')
    for (const name of names) {
      const path = join(folder, name)
      const expected = readFileSync(path, 'utf8').trimEnd()
      const printed = replay(open(), expected)
      if (process.env['UPDATE'] === '1') writeFileSync(path, `${printed}\n`)
      else t.equal(printed, expected, name)
    }
    t.end()
  })
}
