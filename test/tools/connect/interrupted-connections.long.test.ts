/** Interrupts connections to real databases at each step of their setup. Connectors must retry instead of failing. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import t from 'tap'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { classifyError } from '../../../lib/tools/connect/connectors/sql/error-kinds.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { within } from '../../support/waiting.ts'
import { type DatabaseServer, startMariadb, startPostgres } from './databases.ts'
import { openSink } from './open-sink.ts'
import { SourceTask } from './source-tasks.ts'

const folder = await temporaryFolder()
const keystore = withoutOpenssl ? undefined : await (await Authority.create(folder)).sign('/CN=localhost', 'server')
const postgres = keystore === undefined ? undefined : await startPostgres(undefined, keystore)
const mariadb = keystore === undefined ? undefined : await startMariadb(keystore)
t.teardown(async () => {
  for (const server of [postgres, mariadb]) await server?.stop()
  await removeFolder(folder)
})
const withPostgres = { skip: postgres === undefined && 'PostgreSQL is not installed' }
const withMariadb = { skip: mariadb === undefined && 'MariaDB is not installed' }

type Fault = (client: Socket, upstream: Socket) => unknown
type Proxy = Awaited<ReturnType<typeof startProxy>>

/** Forwards connections to a server, and can inject a fault in place of one of the client's messages. */
async function startProxy(t, server: DatabaseServer) {
  const sockets = new Set<Socket>()
  let planned: { step: number; fault: Fault } | undefined
  const listener = createServer((client) => {
    const upstream = connect(server.port, '127.0.0.1')
    const plan = planned
    planned = undefined
    let step = 0
    const isFaulted = (): boolean => {
      if (step++ !== plan?.step) return false
      client.removeAllListeners('data')
      plan.fault(client, upstream)
      return true
    }
    for (const socket of [client, upstream]) sockets.add(socket.on('error', () => undefined))
    upstream.pipe(client)
    client.on('close', () => upstream.destroy())
    client.on('data', (chunk) => isFaulted() || upstream.write(chunk))
    isFaulted()
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
    listener.close()
  })
  const { port } = listener.address()
  return {
    port,
    url: server.url.replace(`:${server.port}/`, `:${port}/`),
    /** Plans a fault for the next connection. Step 0 is its start, and each later step is a message from the client. */
    plan: (step: number, fault: Fault) => void (planned = { step, fault }),
  }
}

const cuts: Readonly<Record<string, Fault>> = {
  closed: (client, upstream) => upstream.unpipe(client) && client.end(),
  reset: (client) => client.resetAndDestroy(),
}

/** Opens a sink, and writes a row through a new connection. Returns "retries", "succeeds" or the error's message. */
async function writeRow({ url }: Proxy, query: string, planFault: () => void): Promise<string> {
  const config = { 'connection.url': `${url}&${query}`, 'auto.create': 'true', 'offsets.table': '' }
  const sink = await openSink(sqlSink, config, {})
  await sink.close?.()
  planFault()
  const origin = { topic: 'copies', partition: 0, offset: 0, timestamp: 0, key: { data: null } }
  const outcome = await within('the write ends', sink.write([{ ...origin, value: { data: { id: 1 } } }], [])).then(
    () => 'succeeds',
    ({ name, message }) => (name === 'RetryError' && /is not responding/.test(message) ? 'retries' : message),
  )
  await sink.close?.()
  return outcome
}

/** Starts change data capture. Returns "retries" or the message of the error that ends the task. */
async function captureRows({ port }: Proxy, mode: string, planFault: () => void): Promise<string> {
  const task = new SourceTask({ ...(postgres as DatabaseServer), port })
  planFault()
  await task.start({ 'database.sslmode': mode })
  const isRetrying = () => task.reports.some((report) => report.includes('connection to the database lost'))
  const outcome = await task.until('the task retries', isRetrying).then(
    () => 'retries',
    ({ message }) => message,
  )
  await task.stop().catch(() => undefined)
  return outcome
}

/** The steps include the TLS request, the TLS handshake, the authentication and the first statement. */
const steps = [0, 1, 2, 3, 4]

for (const [name, server, options, attempt, settings] of [
  ['the SQL sink for PostgreSQL', postgres, withPostgres, writeRow, ['sslmode=disable', 'sslmode=require']],
  ['the SQL sink for MariaDB', mariadb, withMariadb, writeRow, ['sslMode=disable', 'sslMode=trust']],
  ['change data capture', postgres, withPostgres, captureRows, ['disable', 'require']],
] as const) {
  t.test(`${name} retries if a new connection is cut`, options, async (t) => {
    const proxy = await startProxy(t, server as DatabaseServer)
    for (const setting of settings)
      for (const [how, cut] of Object.entries(cuts))
        for (const step of steps)
          t.equal(
            await attempt(proxy, setting, () => proxy.plan(step, cut)),
            'retries',
            `${setting}, ${how} at ${step}`,
          )
  })
  if (options !== withPostgres) continue

  // The backend outlives the postmaster, and reports that with an error in place of the expected message.
  t.test(`${name} retries if the server crashes during a new connection`, options, async (t) => {
    const proxy = await startProxy(t, server as DatabaseServer)
    for (const setting of settings)
      for (const step of steps.slice(1)) {
        let restart: Promise<unknown> | undefined
        const crash = () => (restart = crashAfterAccept(server as DatabaseServer))
        t.equal(await attempt(proxy, setting, () => proxy.plan(step, crash)), 'retries', `${setting}, at ${step}`)
        await restart
      }
  })
}

// PostgreSQL quotes an unknown enum label in its error, and MariaDB quotes a duplicate key.
for (const [name, server, options, statements] of [
  ['PostgreSQL', postgres, withPostgres, ["create type state as enum ('up')", 'create table states (state state)']],
  [
    'MariaDB',
    mariadb,
    withMariadb,
    ['create table states (state varchar(20) unique)', "insert into states values ('connection lost')"],
  ],
] as const)
  t.test(`an invalid value that ${name} quotes is not mistaken for a lost connection`, options, async (t) => {
    const database = await (server as DatabaseServer).connect()
    t.teardown(() => database.close())
    for (const sql of statements) await database.run(sql)
    const rejected: number[] = []
    const reject = async ({ offset }) => void rejected.push(offset)
    const sink = await openSink(sqlSink, { 'connection.url': (server as DatabaseServer).url }, { reject })
    t.teardown(() => sink.close?.())
    const origin = { topic: 'states', partition: 0, timestamp: 0, key: { data: null } }
    await sink.write(
      ['connection lost', 'up'].map((state, offset) => ({ ...origin, offset, value: { data: { state } } })),
      [],
    )
    t.strictSame(rejected, [0])
    t.strictSame((await database.run("select state from states where state = 'up'")).rows, [{ state: 'up' }])
  })

t.test('a temporary failure of name resolution is retried', async (t) => {
  const error = Object.assign(new Error('getaddrinfo EAI_AGAIN db'), { code: 'EAI_AGAIN', syscall: 'getaddrinfo' })
  t.equal(classifyError(error), 'pause')
})

/** Crashes a server once it has accepted the existing connections, which it does in the order of their arrival. */
async function crashAfterAccept(server: DatabaseServer): Promise<void> {
  await (await server.connect()).close()
  await server.crash()
}
