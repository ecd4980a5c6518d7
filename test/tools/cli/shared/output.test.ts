import t from 'tap'
import { forStream } from '../../../../lib/tools/cli/shared/output.ts'

t.test('a terminal gets control characters as text, and a pipe gets them unchanged', async (t) => {
  const name = 'a\x1b[2J\x1b]0;title\x07\x1b[8m\x9b\rb'
  t.equal(forStream(name, { isTTY: true }), 'a\\u001B[2J\\u001B]0;title\\u0007\\u001B[8m\\u009B\\rb')
  t.equal(forStream(name, { isTTY: false }), name)
  const own = '\x1b[1mTOPIC\x1b[22m\t\x1b[31mdown\x1b[39m\r\n'
  t.equal(forStream(own, { isTTY: true }), own)
})
