/** Tests `samsa up --secure`: the first start, authentication, and the files that hold secrets. */
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { findChromium, startChromium } from '../../../web/page/browser.ts'
import { assertExcludes, assertMatch, containing } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

const chromium = findChromium()

/** Logs in to the web UI, once with the form and once with a URL that contains the credentials. */
async function logInOnPage(t: Test, path: string, page: string, withLogin: string, password: string): Promise<void> {
  const browser = await startChromium(path)
  t.teardown(() => browser.close())
  const open = async (address: string): Promise<Page> => {
    const tab = await (await browser.newContext()).newPage()
    await tab.goto(address)
    return tab
  }
  const tab = await open(page)
  for (const attempt of ['wrong', password]) {
    await tab.getByLabel('User').fill('app')
    await tab.getByLabel('Password').fill(attempt)
    await tab.getByRole('button', { name: 'Log in' }).click()
    await (attempt === password ? tab.getByText('Live from node 1') : tab.getByRole('alert')).waitFor()
  }
  const other = await open(withLogin)
  await other.getByText('Live from node 1').waitFor()
  assertExcludes(t, other.url(), 'login', 'the credentials are removed from the URL')
}

t.test('up --secure enables TLS, authentication and ACLs, and keeps secrets private', async (t) => {
  const folder = await temporaryFolder()
  const dir = join(folder, 'cluster')
  const security = join(dir, 'security')
  const run = async (text: string, code = 0, input = ''): Promise<string> => {
    const ran = await runCommand(text.split(' '), { cwd: folder, input, env: { SAMSA_DIR: dir } })
    t.equal(ran.code, code, `samsa ${text}: ${ran.stderr}`)
    return ran.stdout + ran.stderr
  }
  t.teardown(async () => {
    await runCommand(['down', '--grace', '0'], { env: { SAMSA_DIR: dir } })
    await removeFolder(folder)
  })
  const up = await run('up --secure --nodes 1 --port 0')
  const [, bootstrap = ''] = /Bootstrap: (\S+)/.exec(up) ?? []
  const appConfig = readFileSync(join(security, 'app.properties'), 'utf8')
  const [, password = ''] = /password="([^"]+)"/.exec(appConfig) ?? []

  assertExcludes(t, up, password, 'passwords are not printed')
  const secrets = [...readdirSync(security).map((name) => join(security, name)), join(dir, 'node-1.properties')]
  t.strictSame(
    [...new Set(secrets.map((path) => statSync(path).mode & 0o777))],
    [0o600],
    'only the owner reads secrets',
  )
  assertExcludes(t, readFileSync(join(dir, 'node-1.log'), 'utf8'), /storedKey|PRIVATE KEY/)

  const asApp = `--bootstrap ${bootstrap} --command-config ${join(security, 'app.properties')}`
  assertMatch(t, await run(`topic list ${asApp}`), 'There are no topics, or none that this user may see.\n')
  await run('topic create t')
  await run('produce t', 0, 'hello')
  assertMatch(t, await run(`consume t --from beginning --exit-at-end ${asApp}`), /^hello$/m)
  assertMatch(
    t,
    await run(`topic delete t ${asApp}`, 4),
    /user "app" may not delete topic "t"\.\n.+: samsa acl allow app to delete t$/m,
  )
  assertMatch(t, await run(`topic list --bootstrap ${bootstrap} --timeout 1`, 3), /expects? TLS[^]*--command-config/)

  const certificate = readFileSync(join(security, 'node-1.pem'), 'utf8')
  assertMatch(t, await run('up'), containing('is already running'))
  t.equal(readFileSync(join(security, 'node-1.pem'), 'utf8'), certificate, 'a valid certificate is kept')

  assertMatch(t, await run('user settings app --for python'), containing(`"sasl.password": "${password}"`))
  assertMatch(
    t,
    await run('user create billing', 0, 'pw'),
    /Created user billing\. "samsa user settings billing" prints the client settings/,
  )
  assertMatch(t, await run('user settings ap', 5), /there is no user "ap"\./)
  assertMatch(t, await run('quota set user nobody write 1MB'), /There is no user "nobody" with a password yet/)
  const [, page = '', login = ''] = /^(http:.*)\/#login=(.*)$/m.exec(await run('user settings app --for page')) ?? []
  assertMatch(t, up, containing(`Web UI:    ${page}`))
  const asked = async (headers = {}): Promise<number> => (await fetch(`${page}/topics`, { headers })).status
  t.strictSame([await asked(), await asked({ authorization: `Basic ${decodeURIComponent(login)}` })], [401, 200])
  assertMatch(t, JSON.parse(await run('top --interval 0.1 --json')), { nodes: [{ memoryBytes: Number }] })
  if (chromium === undefined) t.comment('there is no Chromium for the page')
  else await logInOnPage(t, chromium, page, `${page}/#login=${login}`, password)
  await run('user password admin', 0, 'changed')
  assertMatch(t, await run('topic list'), /^t /m, 'samsa knows the new password of its own user')
  assertMatch(t, await run('cert renew'), /Node 1: valid until \d{4}-/)
  assertMatch(t, JSON.parse(await run('status --json')), { nodes: [{ certificateDays: 799 }] })

  await run('dump t --to t.jsonl')
  const modes = ['cluster/node-1', 'cluster/node-1.log', 't.jsonl'].map(
    (path) => statSync(join(folder, path)).mode & 0o77,
  )
  t.strictSame(modes, [0, 0, 0], 'only the owner reads records and logs')

  await run('user delete app')
  assertMatch(t, await run('user delete admin'), /warning: your commands authenticate as "admin"[^]*Deleted user/)
  for (const command of ['status', 'up'])
    assertMatch(t, await run(command, 4), /rejects the password of "admin"[^]*samsa up --reset-admin/)
  await run('down')
  rmSync(join(security, 'admin.properties'))
  await run('up --reset-admin --timeout 90')
  assertMatch(t, JSON.parse(await run('user list --json')), { users: [{ name: 'admin' }, { name: 'billing' }] })
  assertMatch(t, await run('consume t --exit-at-end'), /^hello$/m)
})
