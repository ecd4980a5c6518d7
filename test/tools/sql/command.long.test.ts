/** Tests `samsa sql` against a cluster. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import t from 'tap'
import { json } from '../../../lib/client/api/codecs.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'
import { program } from '../../support/node-process.ts'

t.test('bounded and continuous queries print all their rows', async (t) => {
  await using cluster = await createCluster({ topics: { numbers: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  await using producer = new Producer({ ...client, value: json<{ n: number; text: string }>() })
  const send = (from: number, to: number): Promise<unknown> =>
    producer.send(
      'numbers',
      Array.from({ length: to - from }, (_, index) => ({ value: { n: from + index, text: 'x'.repeat(100) } })),
    )
  const args = (query: string): string[] => [program, 'sql', query, '--bootstrap', cluster.bootstrap]
  await send(0, 5000)
  assertMatch(t, await runChild(process.execPath, args('select count(*) c, max(n) m from numbers')), {
    code: 0,
    stdout: '{"c":5000,"m":4999}\n',
  })

  assertMatch(t, await runChild(process.execPath, args('show tables')), {
    code: 0,
    stdout: '{"topic":"numbers","partitions":1}\n',
  })

  const query = 'select * from numbers limit 5003 emit changes'
  const child = spawn(process.execPath, args(query), { stdio: ['ignore', 'pipe', 'inherit'] })
  // The command blocks on this slow reader while the last records arrive.
  await once(child.stdout, 'readable')
  await send(5000, 5003)
  await setTimeout(500)
  let output = ''
  for await (const part of child.stdout) output += String(part)
  t.equal(output.split('\n').length - 1, 5003, 'no row is lost')
})
