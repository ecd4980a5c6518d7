/** A node that is cut off accepts a replaced password, but that password's request must never take effect. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { withoutOpenssl } from '../../support/certificates.ts'
import { commandsWith } from '../../support/commands.ts'
import { removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

t.setTimeout(600_000)

t.test('a request that waits for a heal needs the current password', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeClusterFolder(folder))
  const env = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c') }
  const { output } = commandsWith(() => ({ env }))
  const setPassword = async (verb, user, input) =>
    t.equal((await samsa(['user', verb, user, '--timeout', '120'], { env, input })).code, 0)
  const { nodes } = JSON.parse(await output('up --secure --port 0 --timeout 120 --json'))
  for (const user of ['replaced', 'same']) {
    await setPassword('create', user, 'old\n')
    await output(`acl allow ${user} to create *`)
  }
  const create = (user) =>
    fetch(`http://127.0.0.1:${nodes[0].httpPort}/api/topics`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Basic ${btoa(`${user}:old`)}` },
      body: JSON.stringify({ name: user, replicationFactor: 1 }),
    }).then(({ status }) => status)
  await output('wait healthy --timeout 120')
  await output('chaos isolate 1')
  await setPassword('password', 'replaced', 'new\n')
  await setPassword('password', 'same', 'old\n')
  const statuses = Promise.all(['replaced', 'same'].map(create))
  // No response shows that the node has accepted a password. On a slow machine, the test only becomes weaker.
  await sleep(1000)
  await output('chaos heal')
  t.not((await statuses)[0], 201)
  await until('an unchanged password works', async () => [201, 409].includes(await create('same')), 120_000)
  await output('wait topic same')
  t.strictSame((await output('topic list')).match(/^(replaced|same)\b/gm), ['same'])
})
