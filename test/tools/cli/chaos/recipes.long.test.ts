/**
 * Runs the recipes of docs/test/crash-your-application.md with PostgreSQL and an HTTP endpoint, each with one crash
 * point.
 */
import { once } from 'node:events'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import t from 'tap'
import { freePort, host } from '../../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { runChild } from '../../../support/children.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { pageSection } from '../../../support/pages.ts'
import { startPostgres } from '../../connect/databases.ts'

t.jobs = 6
const folder = await temporaryFolder()
const postgres = await startPostgres()
const options = { skip: postgres === undefined && 'PostgreSQL is not installed' }
const endpointPort = await freePort()
const endpoint = createServer(({ url = '' }, response) => {
  const [, name = '', id] = url.split('/')
  appendFileSync(join(folder, name, 'received.log'), `${id}\n`)
  response.end()
})
await once(endpoint.listen(endpointPort, host), 'listening')
t.teardown(async () => {
  endpoint.close()
  await postgres?.stop()
  await removeFolder(folder)
})

const tables = `create table invoices (id int primary key); create table processed (id int primary key);
  create table balances (account text primary key, cents int); create table orders (id int, sent boolean)`
let runs = 0

/** Runs a recipe in its own folder and database. `edit` changes the command of the page. */
async function run(recipe: string, service: 'correct' | 'buggy', only: string, edit = (command: string) => command) {
  const name = `run${runs++}`
  const [cwd, port, server] = [
    join(folder, name),
    String(await freePort()),
    `postgres://postgres@${host}:${postgres?.port}`,
  ]
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'payments.csv'), 'id,account,cents\n1,acct-1,100\n2,acct-2,7\n')
  const [, shown = ''] =
    /^```\n([^]*?)^```/m.exec(pageSection('docs/test/crash-your-application.md', `### ${recipe}`)) ?? []
  const small = `--nodes 1 --partitions 2 --rate 20 --start 90 --recovery 15 --seconds 4 --only ${only}`
  const command = edit(shown)
    .replace('8080', port)
    .replace(/-- node (\w+)\.js/, `${small} -- "$NODE" "$SERVICES" $1`)
  const script = `samsa() { "$NODE" "$PROGRAM" "$@"; }
    psql -q ${server} -c 'create database ${name}'; psql -q "$DATABASE_URL" -c '${tables}'; ${command}`
  const env = {
    ...process.env,
    NODE: process.execPath,
    PROGRAM: program,
    SERVICES: resolve('dist-test/tools/cli/chaos/services.fixture.js'),
    SAMSA_DIR: cwd,
    NO_COLOR: '1',
    DATABASE_URL: `${server}/${name}`,
    WEBHOOK_URL: `http://${host}:${endpointPort}/${name}`,
    PORT: port,
    BUG: service === 'buggy' ? '1' : '0',
  }
  return runChild('sh', ['-ec', script], { cwd, env })
}

const recipes = [
  [
    'Aggregate',
    'after-DATABASE_URL.1:kill',
    /RED {2}The final state differs.*\n +expected: +(acct-\d)\|\d+\n +actual: +\1\|[^]*Crash point: .*\.1:kill/,
  ],
  ['Outbox', 'before-produce:kill', /RED .*id \d+ \(request \d+\)[^]*0 records in orders instead of 1/],
  ['Topic to table', 'before-DATABASE_URL.1:drop', /RED {2}Missing output[^]*A request to a dependency failed/],
  ['Webhook', 'mid-batch:stop', /RED {2}Missing output[^]*Crash point: mid-batch:stop/],
  ['Topic to topic', 'after-produce:kill', undefined],
] as const

for (const [recipe, only, report] of recipes) {
  t.test(`${recipe}: the correct service passes`, options, async (t) => {
    assertMatch(t, await run(recipe, 'correct', only), {
      code: 0,
      stdout: /^GREEN .*\n +Crash points tried \(1 of 1\)/m,
    })
  })
  if (report === undefined) continue
  t.test(`${recipe}: the service with a bug fails, and so does its history`, options, async (t) => {
    const ran = await run(recipe, 'buggy', only)
    assertMatch(t, ran, { code: 1, stdout: report })
    assertMatch(t, await samsa(['chaos', 'check', /History: (.*)/.exec(ran.stdout)?.[1] ?? '']), {
      code: 1,
      stdout: report,
    })
  })
}

t.test('--check judges the state from the input records', options, async (t) => {
  const check = `--check 'test $(($(grep -c acct-1) * 100)) = $(psql "$DATABASE_URL" -Atc "select max(cents) from balances")'`
  const edit = (command: string) => `sed -i.old /acct-2/d payments.csv; ${command.replace(/--state '.*'/, () => check)}`
  assertMatch(t, await run('Aggregate', 'buggy', 'after-DATABASE_URL.1:kill', edit), {
    code: 1,
    stdout: /RED {2}The final state failed --check[^]*Crash point: .*\.1:kill/,
  })
})

t.test('an ignored HTTP status loses records', options, async (t) => {
  assertMatch(t, await run('Webhook', 'correct', 'before-WEBHOOK_URL.1:500', (command) => `BUG=status; ${command}`), {
    code: 1,
    stdout: /RED {2}Missing output[^]*responded with HTTP 500[^]*ignores the HTTP status/,
  })
})

t.test('a poison record blocks a service that does not handle it', options, async (t) => {
  assertMatch(t, await run('Topic to table', 'correct', 'input:poison --recovery 4 --start 20'), {
    code: 1,
    stdout: /stopped making progress[^]*Crash point: input:poison[^]*cannot get past a record that it cannot parse/,
  })
})

t.test('a state that differs without faults has no verdict', options, async (t) => {
  const edit = (command: string) => command.replace('truncate balances, processed', 'truncate processed')
  assertMatch(t, await run('Aggregate', 'correct', 'mid-batch:kill', edit), {
    code: 2,
    stdout: '',
    stderr: /differs even between two runs without faults.*\n +one run: +acct-1\|\d+/,
  })
})

t.test('the group of an application that receives no records is explained', options, async (t) => {
  const edit = (command: string) => command.replace('--in orders --out invoices', '--in other --out orders')
  assertMatch(t, await run('Topic to topic', 'correct', 'app-kill --start 10', edit), {
    stderr: /received no records\. "samsa explain group shop" reports:[^]*Status: /,
  })
})
