/** Plants secrets and records in a secure cluster, and searches its debug bundle for them. */
import { appendFile, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unzipSync } from 'fflate'
import t from 'tap'
import { clientConfigPath } from '../../../../lib/tools/local-cluster/cluster-files.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'

/** Returns the passwords, the lines of the private keys, and the SCRAM keys that `samsa up --secure` has generated. */
async function generatedSecrets(dir: string): Promise<Record<string, string[]>> {
  const entries = await readdir(dir, { recursive: true })
  const files = entries.filter((name) => /\.(pem|key|properties|json)$/.test(name))
  const text = (await Promise.all(files.map((name) => readFile(join(dir, name), 'utf8')))).join('\n')
  const matches = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, secret]) => secret)
  return {
    passwords: matches(/password\\?="([^"]+)"/g),
    privateKeys: matches(/PRIVATE KEY-----\n([^-]+)-----END/g).flatMap((key) => key.match(/^.{40,}$/gm)),
    scramKeys: matches(/"(?:storedKey|serverKey|salt)": ?"([^"]+)"/g),
  }
}

t.test('a bundle has every node that responds, and no secrets or records', async (t) => {
  const folder = await temporaryFolder()
  const dir = join(folder, 'cluster')
  t.teardown(() => samsa(['down', '--dir', dir]).then(() => removeFolder(folder)))
  const run = (line: string | string[], input = '') =>
    runCommand([...(typeof line === 'string' ? line.split(' ') : line), '--dir', dir], { input, cwd: folder })
  const ok = async (line: string | string[], input = '') => stdoutOf(`samsa ${line}`, await run(line, input))
  const configs = {
    'samsa.log.level': 'debug',
    'broker.session.timeout.ms': '30000',
    'ssl.truststore.password': 'PLANTED-truststore',
    'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required user_eve="PLANTED-jaas";',
    'samsa.http.connect.url': 'http://worker:PLANTED-url@127.0.0.1:1/?token=PLANTED-token',
  }
  const sets = Object.entries(configs).flatMap(([key, value]) => ['--set', `${key}=${value}`])
  const up = await samsa([
    ...'up --secure --port 0 --nodes 2 --controllers 1 --timeout 120'.split(' '),
    ...sets,
    '--dir',
    dir,
  ])
  t.equal(up.code, 0, up.stderr)
  await ok('user create bob', 'PLANTED-password\n')
  await ok('config set cluster plugin.api.token=PLANTED-dynamic')
  await ok('topic create orders --partitions 2 -r 2')
  await ok('produce orders --key-separator :', 'PLANTED-key:PLANTED-value\n')
  await ok('consume orders --group billing --from beginning --max 1')
  const { nodes } = JSON.parse(await ok('status --json'))
  const [controller] = nodes.filter(({ roles }) => !roles.includes('broker')).map(({ id }) => id)
  const [broker, stopped] = nodes.filter(({ roles }) => roles.includes('broker')).map(({ id }) => id)
  await ok(`chaos stop ${stopped}`)
  await appendFile(join(dir, `node-${stopped}.log`), 'Error: crashed at http://worker:PLANTED-log@host/?key=PLANTED\n')

  assertMatch(t, JSON.parse(await ok('debug bundle --output b.zip --json')), {
    nodes: [broker, controller].sort((a, b) => a - b),
    missing: [{ part: `node ${stopped}` }],
  })
  const files = Object.entries(unzipSync(await readFile(join(folder, 'b.zip'))))
  const contents = Object.fromEntries(files.map(([name, bytes]) => [name, Buffer.from(bytes).toString()]))
  for (const id of [broker, controller]) {
    assertMatch(t, JSON.parse(contents[`node-${id}/node.json`]), { id, versions: { node: process.versions.node } })
    assertMatch(
      t,
      contents[`node-${id}/configs.json`],
      /ssl\.truststore\.password[^]*plugin\.api\.token|plugin\.api\.token[^]*ssl\.truststore\.password/,
    )
    assertMatch(t, contents[`node-${id}/metrics.txt`], /^process_cpu_seconds_total /m)
    assertMatch(t, contents[`node-${id}/log.jsonl`], /"level":20,[^]*node is ready/)
    const elections = JSON.parse(contents[`node-${id}/elections.json`])
    t.ok(elections.some(({ topic, leader, because }) => topic === 'orders' && leader === broker && because === stopped))
  }
  assertMatch(t, JSON.parse(contents['status.json']), { healthy: false })
  assertMatch(t, contents[`node-${stopped}/log-file.txt`], /node is ready[^]*Error: crashed at/)

  const secrets = { planted: ['PLANTED', Buffer.from('PLANTED').toString('hex')], ...(await generatedSecrets(dir)) }
  for (const [kind, values] of Object.entries(secrets)) {
    t.ok(values.length > 0, `there are ${kind} to search for`)
    const leaks = Object.keys(contents).filter((name) => values.some((secret) => contents[name].includes(secret)))
    t.strictSame(leaks, [], `no file contains ${kind}`)
  }

  assertMatch(t, await run('debug bundle --output b.zip'), { code: 6, stderr: containing('already exists') })
  const asApp = await run(['debug', 'bundle', '--command-config', clientConfigPath(dir, 'app')])
  t.equal(asApp.code, 4, 'an application may not collect a bundle')
})
