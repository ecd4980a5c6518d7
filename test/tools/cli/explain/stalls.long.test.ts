/** Tests on real nodes that a stalled replica appears in the log, in the metrics and in `samsa explain`. */
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

t.test('a replica is reported for as long as a throttle stalls it', async (t) => {
  const folder = await temporaryFolder()
  const run = async (command: string, input = ''): Promise<string> => {
    const words = [...command.split(' '), '--dir', join(folder, 'c')]
    return stdoutOf(`samsa ${command}`, await runCommand(words, { input, env: { SAMSA_BOOTSTRAP: '' } }))
  }
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  const explained = async () => JSON.parse(await run('explain orders --json'))
  const { nodes } = JSON.parse(await run(`up --port 0 --json ${setOptions(patientDetectors)}`))
  await run('topic create orders --partitions 2 -c leader.replication.throttled.replicas=*')
  const [leader, replica] = (await explained()).partitions[0].state.replicas
  const metricIs = (count: number) =>
    until(`${count} stalled replicas`, async () => {
      const response = await fetch(`http://127.0.0.1:${nodes[leader - 1].httpPort}/metrics`)
      return (await response.text()).includes(`\nsamsa_stalled_replicas ${count}\n`)
    })
  await run(`config set broker ${leader} leader.replication.throttled.rate=1`)
  await run(`chaos stop ${replica}`)
  // The first batch overdraws the throttle.
  for (const letter of 'ab') await run('produce orders -p 0', letter.repeat(1000))
  await run(`chaos start ${replica}`)

  await metricIs(1)
  assertMatch(t, (await explained()).stalledReplicas, [
    { partition: 0, replica, leader, endOffset: 1, leaderEndOffset: 2, isInSync: false, waitingFor: 'throttle' },
  ])
  assertMatch(t, await run('explain orders'), /is stalled: it has been at offset 1 for .*\n.*throttle is exhausted/)
  t.notOk((await run('explain orders/1')).includes('stalled'))
  assertMatch(t, await run('logs -n 200'), /follower is stalled.*orders-0/)

  await run(`config set broker ${leader} leader.replication.throttled.rate=1000000`)
  await metricIs(0)
  t.strictSame((await explained()).stalledReplicas, [])
})
