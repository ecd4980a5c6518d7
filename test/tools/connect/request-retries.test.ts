/** Tests that the commands for a Connect worker retry temporary failures. */
import { createServer } from 'node:http'
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startChild } from '../../support/children.ts'
import { program } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

t.test('a command waits for a worker that is starting', async (t) => {
  const port = await freePort()
  const child = await startChild(process.execPath, [
    program,
    'connect',
    'pause',
    'a',
    '--timeout=600',
    `--url=http://127.0.0.1:${port}`,
  ])
  await until('the first attempt has failed', () => child.stderr() !== '')
  let requests = 0
  const server = createServer((_, response) => response.writeHead(++requests === 1 ? 503 : 202).end())
  server.listen(port, '127.0.0.1')
  t.teardown(() => void server.close())
  t.strictSame({ code: (await child.ended).code, requests }, { code: 0, requests: 2 })
})
