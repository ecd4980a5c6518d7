/** Tests the check that the test runner applies to every node. */
import { join } from 'node:path'
import t from 'tap'
import { runChild, stdoutOf } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { takeViolations } from '../../support/runner/violations.ts'

t.test('reports what a stopped node never returns, but not what is still in flight', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const env = { ...process.env, SAMSA_VIOLATIONS_FILE: join(folder, 'violations'), SAMSA_TRACE_BUFFERS: '' }
  stdoutOf('the node', await runChild(process.execPath, ['dist-test/node/start/leaking-node.fixture.js'], { env }))
  t.strictSame(takeViolations(env.SAMSA_VIOLATIONS_FILE), [
    'after a node has stopped, the pool "responses" has 7 reserved bytes and 0 waiting clients',
    'after a node has stopped, a buffer of 40000 bytes was not released; SAMSA_TRACE_BUFFERS=1 shows its origin',
  ])
})
