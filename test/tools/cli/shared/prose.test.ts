/** Tests how messages are wrapped on a terminal. */
import t from 'tap'
import { wrapProse } from '../../../../lib/tools/cli/shared/prose.ts'

t.test('wraps sentences between words, and keeps commands and tables intact', async (t) => {
  t.equal(wrapProse('  Node 1 is down since noon.', 16), '  Node 1 is down\n    since noon.')
  t.equal(wrapProse('\x1b[31mNode 1 is down now.\x1b[39m', 14), '\x1b[31mNode 1 is down\n  now.\x1b[39m')
  t.equal(wrapProse('Run "samsa chaos start 1" now.', 16), 'Run\n  "samsa chaos start 1"\n  now.')
  for (const line of ['orders  12  3  1,2,3', 'Fix: samsa chaos start 1']) t.equal(wrapProse(line, 10), line)
})
