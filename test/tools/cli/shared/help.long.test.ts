/** Tests `samsa --help`, which is short on a terminal and complete when piped. */
import { stripVTControlCharacters } from 'node:util'
import t from 'tap'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { samsa } from '../../../support/node-process.ts'

/** Returns the command names that a help page lists. */
function listed(page: string): readonly string[] {
  const lines = page.slice(page.search(/^Run a cluster:$/m)).split('\n')
  return lines.flatMap((line) => /^ {2}([a-z]+)(?: \[command\])?(?: {2,}|$)/.exec(line)?.[1] ?? [])
}

t.test('the short help page lists thirteen commands, and fits on one screen', async (t) => {
  const { code, stdout, stderr } = await samsa([])
  assertMatch(t, { code, stdout }, { code: 2, stdout: '' })
  t.equal(listed(stderr).length, 13)
  const lines = stripVTControlCharacters(stderr).split('\n')
  t.ok(lines.length <= 24, `${lines.length} lines`)
  t.ok(lines.every((line) => line.length <= 80))
  const narrow = await samsa([], { env: { COLUMNS: '60' } })
  t.ok(narrow.stderr.split('\n').every((line) => line.length <= 60))
})

t.test('piped help lists every command on its own line, including aliases', async (t) => {
  const names = makeProgram()
    .commands.map((command) => command.name())
    .filter((name) => name !== 'complete')
  t.strictSame([...listed((await samsa(['--help'])).stdout)].sort(), [...names, 'help'].sort())
  t.strictSame(await samsa(['--help', '--all']), await samsa(['--help']))
  for (const former of ['lag', 'log']) t.ok(names.includes(former))
})

t.test('help is wrapped on a narrow terminal', async (t) => {
  const { stdout } = await samsa(['produce', '--help'], { env: { COLUMNS: '60' } })
  const [help = ''] = stdout.split('\nExamples:')
  t.strictSame(
    help.split('\n').filter((line) => line.length > 60),
    [],
  )
  assertMatch(t, help, /\n {2}-p, --partition <number>\n {20,}write to this partition\n/)
})

t.test('the help of chaos lists every command, and the common ones first', async (t) => {
  const { stdout } = await samsa(['chaos', '--help'])
  const names = [...stdout.matchAll(/^ {2}([a-z][a-z-]*)/gm)].map(([, name]) => name)
  t.strictSame(
    { first: names.slice(0, 5), count: names.length },
    { first: ['kill', 'heal', 'run', 'app', 'pause'], count: 24 },
  )
})
