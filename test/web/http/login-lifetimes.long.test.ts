/**
 * Crosses the kinds of session with the changes of a user and the states of the session's node, on real processes.
 * If PREVIOUS_SAMSA names the bin/samsa.cjs of an earlier release, all other nodes run that release.
 */
import { once } from 'node:events'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { deleteUser, setPassword } from '../../../lib/client/admin/users.ts'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import { Connection } from '../../../lib/client/connection.ts'
import { parseAddresses } from '../../../lib/tools/cli/shared/with-cluster.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { withoutOpenssl } from '../../support/certificates.ts'
import { runChild, stdoutOf } from '../../support/children.ts'
import { commandsWith } from '../../support/commands.ts'
import { program, removeClusterFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from './node-http.ts'
import { byPassword } from './secured-cluster.ts'

const limitMs = 120_000
const reauthMs = 1500
t.setTimeout(10 * limitMs)
// The timers of a client that waits for a retry do not keep the process running.
const running = setInterval(() => undefined, limitMs)
t.teardown(() => clearInterval(running))

/** The steps of each change. A step is a password, or null for a deletion. Every user starts with "old". */
const changes = {
  unchanged: [],
  'same-password': ['old'],
  'new-password': ['new'],
  deleted: [null],
  recreated: [null, 'new'],
  'recreated-with-same-password': [null, 'old'],
}
type Steps = readonly (string | null)[]

/** The rule. A REST consumer needs new requests, so it ends with its password even without a limit. */
function survives(kind: string, steps: Steps, hasLimit: boolean): boolean {
  return !steps.includes(null) && !(steps.includes('new') && (hasLimit || kind === 'REST consumer'))
}

/** Each kind opens a session, and returns a probe of whether it still serves, and has received the given record. */
const kinds = {
  SCRAM: (site, user) => kafkaSession(site, user, 'SCRAM-SHA-512'),
  PLAIN: (site, user) => kafkaSession(site, user, 'PLAIN'),
  async 'HTTP stream'({ url }, user) {
    const request = get(`${url}/topics/news/records?from=beginning`, { ...byPassword(user, 'old'), agent: false })
    const [response] = await once(request, 'response')
    let text = ''
    response.on('data', (chunk) => (text += chunk)).on('error', () => undefined)
    await until('the first record', () => text.includes('first'), limitMs)
    return async (record: string) => {
      await until(`${record} or the end of ${user}'s stream`, () => text.includes(record) || response.closed, limitMs)
      return text.includes(record)
    }
  },
  async 'REST consumer'({ url }, user, steps: Steps) {
    const path = `/consumers/${user}`
    await askAt(url)('POST', path, { name: 'one' }, byPassword(user, 'old').headers)
    const { headers } = byPassword(user, steps.at(-1) ?? 'old')
    return async () =>
      (await askAt(url)('GET', `${path}/instances/one/subscription`, undefined, headers)).status === 200
  },
}

async function kafkaSession({ connect }, user: string, mechanism: string) {
  const connection = await connect(user, mechanism)
  return () =>
    connection.request(metadata, { topics: [] }).then(
      () => true,
      () => false,
    )
}

async function startSite(t, hasLimit: boolean) {
  const folder = await temporaryFolder()
  t.teardown(() => removeClusterFolder(folder))
  const env = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c') }
  const { output } = commandsWith(() => ({ env }))
  const settings = [
    `connections.max.reauth.ms=${hasLimit ? reauthMs : 0}`,
    'sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN',
    'metadata.log.max.record.bytes.between.snapshots=100000',
  ].flatMap((setting) => ['--set', setting])
  const up = [process.env['PREVIOUS_SAMSA'] ?? program, ...'up --secure --port 0 --timeout 120 --json'.split(' ')]
  const started = await runChild(process.execPath, [...up, ...settings], { env: { ...process.env, ...env } })
  const { nodes, bootstrap } = JSON.parse(stdoutOf('samsa up', started))
  const { leaderId } = JSON.parse(await output('status --json')).quorum
  const index = leaderId === 1 ? 1 : 0
  const { id, httpPort } = nodes[index]
  if (process.env['PREVIOUS_SAMSA'] !== undefined)
    for (const verb of ['kill', 'start']) await output(`chaos ${verb} ${id}`)
  await output('topic create news --partitions 1')
  for (const words of ['read news', 'create *']) await output(`acl allow everyone to ${words}`)
  await output('produce news', 'first')
  await output('user create operator', 'old\n')
  await output('acl allow operator to alter cluster')

  const ssl = { ca: readFileSync(join(env.SAMSA_DIR, 'security/ca.pem')) }
  const depsOf = (username: string, mechanism: string) =>
    clientDeps({ ssl, sasl: { mechanism, username, password: 'old' } })
  const addresses = parseAddresses(bootstrap)
  const options = { clientId: 'test', clientVersion: '1', connectTimeoutMs: limitMs, requestTimeoutMs: limitMs }
  const others = addresses.filter((_, other) => other !== index)
  const closing = []
  t.teardown(() => closing.forEach((client) => client.close()))
  const connect = async (user: string, mechanism: string) =>
    closing[closing.push(await Connection.open(addresses[index], depsOf(user, mechanism), options)) - 1]
  const admin = () =>
    closing[closing.push(new Cluster({ ...options, bootstrap: others }, depsOf('operator', 'PLAIN'))) - 1]
  return { id, url: `http://127.0.0.1:${httpPort}`, output, connect, admin }
}

async function apply(admin: Cluster, name: string, steps: Steps): Promise<void> {
  for (const password of steps)
    if (password === null) await deleteUser(admin, { name, mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }, limitMs)
    else await setPassword(admin, { name, password, salt: randomBytes(16) }, limitMs)
}

/** Writes enough metadata for the controller to delete the log entries that an absent node has missed. */
async function forceSnapshot(admin: Cluster, output): Promise<void> {
  await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map((index) => apply(admin, String(index).repeat(10_000), ['old', null])))
  await until('a snapshot', async () => (await output('logs')).includes('metadata snapshot taken'), limitMs)
}

const states = {
  healthy: {},
  paused: { fault: 'pause', repair: 'resume' },
  isolated: { fault: 'isolate', repair: 'heal' },
  'behind-snapshot': { fault: 'isolate', repair: 'heal', meanwhile: forceSnapshot },
}

async function checkState(t, site, state: string, hasLimit: boolean): Promise<void> {
  const { id, output } = site
  const { fault, repair, meanwhile } = states[state]
  const users = Object.entries(changes).map(([change, steps]) => ({
    name: `${state}.${change}`,
    steps: steps as Steps,
  }))
  await output('wait healthy --timeout 120')
  const before = site.admin()
  await Promise.all(users.map(({ name }) => apply(before, name, ['old'])))
  const sessions = await Promise.all(
    users.flatMap(({ name, steps }) =>
      Object.entries(kinds).map(async ([kind, open]) => ({ name, steps, kind, serves: await open(site, name, steps) })),
    ),
  )
  const changing = await Promise.all(users.map(({ name }) => site.connect(name, 'SCRAM-SHA-512')))

  // The sessions pass their first reauthentication, so that only a repeated one can end them.
  if (hasLimit && fault === undefined) {
    await sleep(2 * reauthMs)
    // A Kafka client reauthenticates only when it has a request to send.
    for (const { serves } of sessions) await serves('first')
  }
  if (fault !== undefined) await output(`chaos ${fault} ${id}`)
  const isListed = async () => (await site.admin().metadata([])).brokers.some((broker) => broker.id === id)
  await until('the node is fenced', async () => fault === undefined || !(await isListed()), limitMs)
  const admin = site.admin()
  await Promise.all(users.map(({ name, steps }) => apply(admin, name, steps)))
  await meanwhile?.(admin, output)
  // An isolated node may relay a change, and brokers and controllers up to 0.8.0 do not check its user.
  const isChecked = fault !== 'isolate' || process.env['PREVIOUS_SAMSA'] === undefined
  const creations = users.flatMap(({ name, steps }, index) => {
    const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
    return isChecked && steps.includes(null)
      ? changing[index].request(createTopics, { topics, timeoutMs: limitMs }).catch(() => undefined)
      : []
  })
  if (repair !== undefined) await output(`chaos ${repair}${repair === 'heal' ? '' : ` ${id}`}`)
  await output('wait healthy --timeout 120')
  // This change returns only after the node has applied it, and therefore all earlier ones.
  await apply(admin, 'barrier', ['old'])
  if (hasLimit) await sleep(reauthMs)

  // A snapshot of an earlier release does not tell a new password from a new user, so the node assumes the latter.
  const isUncertain = meanwhile !== undefined && process.env['PREVIOUS_SAMSA'] !== undefined
  const expected = ({ kind, steps }) => survives(kind, steps, hasLimit) && !(isUncertain && steps.length > 0)
  // A stream needs a moment for its proof, so the streams that must end at the limit are awaited first.
  for (const session of sessions)
    if (hasLimit && session.kind === 'HTTP stream' && !expected(session)) await session.serves('no such record')
  await output('produce news', state)
  // A replaced password opens no connection to a broker, so its stream lasts only if the fault has closed none.
  const isDecided = (session) =>
    fault === undefined || session.kind !== 'HTTP stream' || !session.steps.includes('new') || !expected(session)
  for (const session of sessions.filter(isDecided))
    t.equal(await session.serves(`"value":"${state}"`), expected(session), `${session.kind}, ${session.name}`)
  await Promise.all(creations)
  t.strictSame(
    (await output('topic list -q')).trim().split('\n'),
    ['news'],
    'no change of a deleted user has taken effect',
  )
}

// Both clusters spend most of their time waiting for leases and sessions.
t.jobs = 2
for (const hasLimit of [false, true])
  t.test(`${hasLimit ? 'with' : 'without'} a reauthentication limit`, { skip: withoutOpenssl }, async (t) => {
    const site = await startSite(t, hasLimit)
    for (const state of Object.keys(states)) await t.test(state, (t) => checkState(t, site, state, hasLimit))
  })
