/** Tests that `samsa status` reports internal topics with too few brokers or replicas. */
import { join } from 'node:path'
import t from 'tap'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand, untilCauseIsNamed } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

t.test('status reports an offsets topic that has too few brokers or too few replicas', async (t) => {
  const folder = await temporaryFolder()
  const run = (command: string) =>
    runCommand([...command.split(' '), '--dir', join(folder, 'c')], { env: { SAMSA_BOOTSTRAP: '' } })
  const must = async (command: string): Promise<string> => stdoutOf(`samsa ${command}`, await run(command))
  const lacking = async (): Promise<unknown> =>
    (JSON.parse(await must('status --json')) as { readonly lackingTopics: unknown }).lackingTopics
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  const name = '__consumer_offsets'
  await must('up --nodes 1 --port 0 --set offsets.topic.replication.factor=2 --set offsets.topic.num.partitions=4')
  assertMatch(
    t,
    await must('status'),
    containing(
      `Consumer groups cannot start: ${name} needs 2 replicas (offsets.topic.replication.factor), but there is only 1 broker.`,
    ),
  )
  t.strictSame(await lacking(), [{ name, replicas: 0, wantedReplicas: 2, partitions: 0, brokers: 1, isRaised: true }])
  await must('topic create t')
  const refused = await untilCauseIsNamed(/needs more brokers/, (seconds) =>
    run(`group reset g --topic t --to-earliest --timeout ${seconds} --execute`),
  )
  assertMatch(t, refused, { code: 3, stderr: containing(`${name} needs more brokers`) })

  await must('up --nodes 2')
  t.strictSame(await lacking(), [])
  await must('consume t --group g --exit-at-end')
  await must(`reassign execute --topics ${name} --replication-factor 1 --wait 60`)
  assertMatch(
    t,
    await must('status'),
    containing(
      `${name} has only 1 replica in 4 partitions, but should have 2 replicas (offsets.topic.replication.factor). Its replicas were assigned manually`,
    ),
  )
  await must(`config set topic ${name} samsa.raise.replicas=true`)
  await until('the topic has its replicas again', async () => JSON.stringify(await lacking()) === '[]')
})
