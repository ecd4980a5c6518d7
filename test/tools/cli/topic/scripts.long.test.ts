/** Tests the topic commands as scripts use them: repeatedly, with patterns, and with --dry-run. */
import t from 'tap'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'

const cluster = await createCluster()
t.teardown(() => cluster.stop())

const { run, output } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: cluster.bootstrap } }))

const json = async (command: string): Promise<unknown> => JSON.parse(await output(command))

t.test('topic commands are idempotent, accept units and patterns, and change nothing with --dry-run', async (t) => {
  await output('topic create s-1 s-2 other --partitions 2 --config retention.ms=7d --config retention.bytes=1GiB')
  const configs = { 'retention.ms': '604800000', 'retention.bytes': '1073741824' }
  assertMatch(t, await json('topic describe s-1 --json'), { topics: [{ configs }] })
  await output('config set topic s-1 retention.ms=36h')
  assertMatch(t, await output('config get topic s-1 retention.ms'), /129600000/)
  for (let time = 0; time < 2; time++) await output('topic alter s-1 --partitions 4')

  for (const command of [
    'topic create new --dry-run',
    'topic alter s-1 --partitions 9 --config retention.ms=1d --dry-run',
    'config set topic s-1 retention.ms=1d --dry-run',
    'config unset topic s-1 retention.ms --dry-run',
    'topic empty other --dry-run',
    's-* --dry-run',
  ])
    assertMatch(t, await run(command.startsWith('s-') ? `topic delete ${command}` : command), { code: 0 }, command)
  assertMatch(t, await run('config set topic s-1 retention.ms=soon --dry-run'), { code: 1 })
  assertMatch(t, await json('topic describe s-1 --json'), {
    topics: [{ partitions: 4, configs: { 'retention.ms': '129600000' } }],
  })

  await output('produce other', 'a\nb\n')
  t.equal(await output('topic empty other'), 'Emptied topic "other".\n')
  t.equal(await output('consume other --exit-at-end'), '')
  assertMatch(t, await run('topic delete s-*'), { code: 2, stderr: /would delete 2 topics: s-1, s-2\.\n.*--yes/ })
  assertMatch(t, await run('topic delete none-*'), { code: 5, stderr: /no topic matches "none-\*"/ })
  assertMatch(t, await run('topic delete none-* --if-exists'), { code: 0 })
  t.equal(await output('topic delete s-* --yes'), 'Deleted topic "s-1".\nDeleted topic "s-2".\n')
  t.equal(await output('topic list -q'), 'other\n')
})
