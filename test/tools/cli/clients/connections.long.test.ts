/** Crosses the reasons for which a broker rejects a connection with `clients`, and with the diagnoses of groups. */
import t from 'tap'
import { openCluster } from '../../../../lib/client/api/open-cluster.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { saslHandshake } from '../../../../lib/protocol/schemas/17-sasl-handshake.ts'
import { describeGroupActivity } from '../../../../lib/protocol/schemas/10005-describe-group-activity.ts'
import { testNode } from '../../../node/server/node.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../../support/certificates.ts'
import { commandsWith } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { faultsOf, groupKinds, startGroups } from '../explain/running-groups.ts'

const { run, output } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: '' } }))
const skip = withoutOpenssl || (process.platform !== 'linux' && 'only Linux has a second loopback address')

t.test('each rejected connection is listed, and no working group is blamed', { skip }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const [plain, sasl, tls] = [await freePort(), await freePort(), await freePort()]
  const node = await testNode(t, {
    listeners: `PLAINTEXT://127.0.0.1:${plain},SASL_PLAINTEXT://127.0.0.1:${sasl},SSL://127.0.0.1:${tls}`,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': await (await Authority.create(folder)).sign('/CN=node', 'node'),
    'max.connections.per.ip.overrides': '127.0.0.2:0',
  })
  const flags = `--bootstrap 127.0.0.1:${plain} --json --timeout 2m`
  await output(`topic create working ${flags}`)
  const groups = startGroups(`127.0.0.1:${plain}`, 'working')
  t.teardown(() => groups.stop())
  await groups.progress()
  const targets = { failedAuthentication: [sasl], tlsHandshake: [tls], connectionLimit: [plain, '127.0.0.2'] }
  for (const [reason, [port, from]] of Object.entries(targets)) {
    await until(`${reason} is listed`, async () => {
      for (let times = 0; times < 3; times++) {
        const wire = await Wire.open(port, '127.0.0.1', from).catch(() => undefined)
        await wire?.request(saslHandshake, 1, { mechanism: 'OTHER' }).catch(() => undefined)
        wire?.close()
      }
      const { clients } = JSON.parse(await output(`clients --rejected ${flags}`))
      return clients.some(({ rejections }) => rejections.some((one) => one.reason === reason))
    })
    const diagnoses = await Promise.all(groupKinds.map((kind) => output(`explain group working-${kind} ${flags}`)))
    t.strictSame(
      diagnoses.flatMap((text) => faultsOf(text)),
      [],
      reason,
    )
  }
  const request = { groupId: 'working-classic', clients: [] }
  const { rejections } = await (await node.wire()).request(describeGroupActivity, 0, request)
  const reasons = rejections.map(({ reason }) => reason)
  t.strictSame([reasons.includes('tlsHandshake'), reasons.includes('connectionLimit')], [true, false], 'by address')
})

t.test('a diagnosis warns if its bootstrap addresses belong to different clusters', async (t) => {
  const addresses = [await testNode(t), await testNode(t)].map(({ port }) => `127.0.0.1:${port}`)
  await until('the warning', async () => {
    const { stderr } = await run(`explain group billing --bootstrap ${addresses.join()} --timeout 2m`)
    return stderr.includes('belong to 2 different clusters')
  })
  const alone = await run(`explain group billing --bootstrap ${addresses[0]} --timeout 2m`)
  assertMatch(t, alone, { stderr: /^samsa: group "billing" does not exist/ })
})

t.test("another user's denials do not count against a group, even with its members' client id", async (t) => {
  const [plain, sasl] = [await freePort(), await freePort()]
  await testNode(t, {
    listeners: `PLAINTEXT://127.0.0.1:${plain},SASL_PLAINTEXT://127.0.0.1:${sasl}`,
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  })
  const flags = `--bootstrap 127.0.0.1:${plain} --json --timeout 2m`
  await output(`topic create shared ${flags}`)
  await output(`user create other ${flags}`, 'a secret\n')
  const groups = startGroups(`127.0.0.1:${plain}`, 'shared')
  t.teardown(() => groups.stop())
  await groups.progress()
  const login = { mechanism: 'SCRAM-SHA-256', username: 'other', password: 'a secret' }
  const stranger = openCluster({ bootstrapServers: `127.0.0.1:${sasl}`, clientId: 'shared', sasl: login })
  const denials = setInterval(() => void stranger.metadata(['shared']).catch(() => undefined), 50)
  t.teardown(() => (clearInterval(denials), stranger.close()))
  await until('the denials are listed', async () =>
    (await output(`clients --rejected ${flags}`)).includes('User:other'),
  )
  const diagnoses = await Promise.all(groupKinds.map((kind) => output(`explain group shared-${kind} ${flags}`)))
  t.strictSame(
    diagnoses.flatMap((text) => faultsOf(text)),
    [],
  )
})
