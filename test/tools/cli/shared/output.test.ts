import t from 'tap'
import { forStream, styled, table } from '../../../../lib/tools/cli/shared/output.ts'

t.test('a terminal gets control characters as text, and a pipe gets them unchanged', async (t) => {
  const name = 'a\x1b[2J\x1b]0;title\x07\x1b[8m\x9b\rb'
  t.equal(forStream(name, { isTTY: true }), 'a\\u001B[2J\\u001B]0;title\\u0007\\u001B[8m\\u009B\\rb')
  t.equal(forStream(name, { isTTY: false }), name)
})

t.test('a name can neither colour a terminal nor forge a row of a table', async (t) => {
  const [{ isTTY }, { env }] = [process.stdout, process]
  process.stdout.isTTY = true
  process.env = { FORCE_COLOR: '1' }
  const shown = forStream(table(['GROUP'], [['\x1b[32ma\nb'], [styled('down', 'red')]]), process.stdout)
  process.stdout.isTTY = isTTY
  process.env = env
  t.equal(shown, '\x1b[1mGROUP\x1b[22m\n\\u001B[32ma\\nb\n\x1b[31mdown\x1b[39m')
})
