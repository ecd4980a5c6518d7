/** `--racks` and `--kafka-timing` last across starts, and `rack:NAME` selects nodes for every kind of fault. */
import { join } from 'node:path'
import t from 'tap'
import { Admin } from '../../../../lib/client/index.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'
import { removeClusterFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'

t.setTimeout(600_000)
const folder = await temporaryFolder()
const env = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c') }
const { output } = commandsWith(() => ({ env }))
t.teardown(() => removeClusterFolder(folder))
const json = async (line) => JSON.parse(await output(`${line} --json`))
const attempt = (line) => samsa(line.split(' '), { env })

t.test('a cluster keeps its racks and its timing', async (t) => {
  const settings = async () => {
    const { kafkaTiming, nodes } = await json('status --timeout 60')
    const configs = await output('config describe broker 1 --all')
    const valueOf = (name) => new RegExp(`^${name} +(\\S+)`, 'm').exec(configs)[1]
    const racks = nodes.map(({ rack }) => rack).join()
    return [racks, kafkaTiming, valueOf('num.partitions'), valueOf('broker.session.timeout.ms')]
  }
  const restart = (flags) => output('down').then(() => output(`up --timeout 120 ${flags}`))
  await output('up --port 0 --timeout 120 --racks x,y --set num.partitions=7')
  t.strictSame(await settings(), ['x,y,x', false, '7', '2000'])
  await restart('--kafka-timing --nodes 4')
  t.strictSame(await settings(), ['x,y,x,y', true, '7', '9000'])
  assertMatch(t, await output('status --timeout 60'), /^Timing: .*--kafka-timing[^]* RACK$/m)
  for (const flags of ['--no-kafka-timing', '--racks y,x']) t.equal((await attempt(`up ${flags}`)).code, 6, flags)
  await restart('--set num.partitions=8')
  t.strictSame(await settings(), ['x,y,x,y', true, '8', '9000'])
  await restart('--no-kafka-timing')
  t.strictSame(await settings(), ['x,y,x,y', false, '8', '2000'])
})

t.test('faults select the nodes of a rack', async (t) => {
  const scenes = {
    'slow rack:y --delay 1ms': [2, 4],
    'skew rack:x 1s': [1, 3],
    'link rack:x 2 --delay 1ms': [1, 3],
    'split rack:y/1': [2, 4, 1],
    'pause rack:y': [2, 4],
    'resume rack:y': [2, 4],
  }
  for (const [words, ids] of Object.entries(scenes))
    t.strictSame(
      (await json(`chaos ${words}`)).nodes.map(({ id }) => id),
      ids,
      words,
    )
  assertMatch(t, await attempt('chaos kill rack:z'), { code: 5, stderr: /The racks are x, y\./ })
  for (const flags of ['--racks a,a', '--racks a/b', '--racks 3 --nodes 2', '--racks 1 --set broker.rack=r'])
    t.equal((await attempt(`exec ${flags} -- true`)).code, 2, flags)
})

t.test('a test cluster has racks too', async (t) => {
  const cluster = await createCluster({ racks: ['a', 'b', 'c'], nodes: 4, kafkaTiming: true })
  t.teardown(() => cluster.stop())
  const admin = new Admin({ bootstrapServers: cluster.bootstrap })
  const { brokers } = await admin.describeCluster().finally(() => admin.close())
  t.strictSame(
    brokers.map(({ rack }) => rack),
    ['a', 'b', 'c', 'a'],
  )
  const { faults } = await cluster.check(() => cluster.chaos('stop', 'rack:a', { for: '1s' }))
  t.strictSame(faults.toSorted(), ['node 1 is down', 'node 4 is down'])
})
