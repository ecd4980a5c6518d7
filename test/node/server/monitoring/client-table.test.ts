/** The bounds of the client table, under a flood of invented client ids. */
import t from 'tap'
import { ClientTable } from '../../../../lib/node/server/monitoring/client-table.ts'
import { collectGarbage } from '../../../support/memory.ts'

let now = 0
const clock = { now: () => 0, monotonic: () => now++, after: () => ({ cancel: () => undefined }) }

/** Sends requests on a new connection, and closes it unless it is to stay open. */
function visit(table: ClientTable, host: string, clientId: string, { requests = 1, staysOpen = false } = {}) {
  const connection = new AbortController()
  const source = { host, signal: connection.signal }
  for (let sent = 1; sent < requests; sent++) table.seen(source, clientId)
  const entry = table.seen(source, clientId)
  if (!staysOpen) connection.abort(null)
  return entry
}

const realIds = (table: ClientTable): string[] =>
  table.all().flatMap(({ clientId }) => (clientId.startsWith('real') ? clientId : []))

t.test('100,000 long ids with rejections cost less than 10 MB, and hide no real client', async (t) => {
  const table = new ClientTable(clock)
  visit(table, '10.0.0.1', 'real-connected', { staysOpen: true })
  visit(table, '10.0.0.1', 'real-busy', { requests: 30 })
  visit(table, '10.0.0.2', 'real-once')
  collectGarbage()
  const before = process.memoryUsage().heapUsed
  for (let id = 0; id < 100_000; id++) {
    const entry = visit(table, '10.0.0.1', `${id}`.padEnd(1000, 'é€'))
    for (const group of ['a', 'b']) table.sought(entry, `${group}${id}`.padEnd(200, '€'))
    for (let kind = 0; kind < (id > 97_000 ? 8 : 1); kind++)
      table.reject(entry, { reason: 'TOPIC_AUTHORIZATION_FAILED', resourceName: `${id}-${kind}`.padEnd(249, 'x') })
  }
  collectGarbage()
  const bytes = process.memoryUsage().heapUsed - before
  t.ok(bytes < 10_000_000, `${bytes} bytes`)
  t.strictSame(realIds(table), ['real-connected', 'real-busy', 'real-once'])
  t.equal(table.evicted + table.all().length, 100_003)
})

t.test('one connection adds only a few clients', async (t) => {
  const table = new ClientTable(clock)
  const source = { host: '10.0.0.1', signal: new AbortController().signal }
  for (let id = 0; id < 10_000; id++) table.seen(source, `invented-${id}`)
  t.equal(table.all().length, 8)
})
