/** Tests `samsa explain` on real nodes: a killed leader, a stopped leader, and the loss of the quorum majority. */
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

interface Shape {
  readonly isCurrent: boolean
  readonly events: readonly {
    readonly kind: string
    readonly offset: number
    readonly timestamp: number
    readonly time: string
    readonly text: string
    readonly partition?: number
  }[]
  readonly partitions: readonly {
    readonly partition: number
    readonly health: string
    readonly leaderEpoch: number
    readonly advice: readonly string[]
    readonly state: { readonly leader: number; readonly isr: readonly number[]; readonly replicas: readonly number[] }
  }[]
}

t.test('explain shows each leader change and its cause', async (t) => {
  const folder = await temporaryFolder()
  const dir = join(folder, 'c')
  const run = (...words: string[]) => runCommand([...words, '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' } })
  const must = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(...words)
    if (code !== 0)
      throw new Error(
        `samsa ${words.join(' ')}: ${String(code)}\n${stdout}${stderr}\n${(await run('logs', '-n', '40')).stdout}`,
      )
    return stdout
  }
  const explained = async (...words: string[]): Promise<Shape> =>
    JSON.parse(await must('explain', ...words, '--json')) as Shape
  t.teardown(async () => {
    await run('down', '--wipe', '--grace', '2')
    await removeFolder(folder)
  })
  await must('up', '--port', '0', ...setOptions(patientDetectors).split(' '))
  const begun = Date.now()
  await must('topic', 'create', 'orders', '--partitions', '2')
  const first = await explained('orders')
  assertMatch(
    t,
    first.events,
    [0, 1].map((partition) => ({ kind: 'created', partition, text: /^created: node \d is leader/ })),
  )
  t.ok(
    first.events.every(({ timestamp }) => timestamp >= begun && timestamp <= Date.now()),
    'with the time',
  )
  assertMatch(
    t,
    first.partitions,
    [0, 1].map(() => ({ health: 'healthy', state: { replicas: { length: 3 } } })),
  )
  const leader = first.partitions[0]?.state.leader ?? 0

  await must('chaos', 'kill', String(leader))
  const led = new RegExp(
    `node (\\d) is leader \\(epoch \\d+\\): node ${leader} was fenced \\(connection lost\\); node \\1 was in sync\\. In sync: `,
  )
  const text = await until('another leader', async () => {
    const { stdout } = await run('explain', 'orders/0')
    return led.test(stdout) ? stdout : undefined
  })
  assertMatch(t, text, /^ {2}\d\d:\d\d:\d\d\.\d{3} {2}@\d+ +node \d is leader/m)
  assertMatch(
    t,
    text,
    new RegExp(
      `Node ${leader} has been fenced since [\\d:.]+: connection lost[^]*start node ${leader} \\(samsa chaos start ${leader} --dir`,
    ),
  )
  assertMatch(t, (await explained('orders/0')).partitions, [{ health: 'underReplicated' }])

  await must('chaos', 'start', String(leader))
  const healed = await until('all are in sync', async () => {
    const now = await explained('orders')
    return now.partitions.every(({ health }) => health === 'healthy') ? now : undefined
  })
  t.ok(
    healed.events.some((event) =>
      event.text.startsWith(`node ${leader} rejoined the ISR: it caught up with the leader`),
    ),
    healed.events.map((event) => event.text).join('\n'),
  )
  t.strictSame(
    healed.events.map(({ offset }) => offset),
    healed.events.map(({ offset }) => offset).sort((a, b) => a - b),
  )

  // A leader that shuts down gracefully hands over leadership first.
  const next = healed.partitions[0]?.state.leader ?? 0
  await must('chaos', 'stop', String(next))
  const stopped = await explained('orders/0', '--since', '1m')
  t.ok(
    stopped.events.some(
      (event) => /^node \d is leader/.test(event.text) && event.text.includes(`node ${next} was shutting down`),
    ),
    stopped.events.map((event) => event.text).join('\n'),
  )
  t.strictSame((await explained('orders', '--since', '2100-01-01')).events, [])

  const unknown = await run('explain', 'order')
  assertMatch(t, unknown, { code: 5, stderr: /topic "order" does not exist\.\n +Did you mean "orders"\?/ })
  assertMatch(t, await run('explain', 'orders/9'), { code: 5, stderr: /has no partition 9, only 0 to 1/ })
  assertMatch(t, await run('explain', 'orders/x'), { code: 2, stderr: /Expected TOPIC or TOPIC\/PARTITION/ })

  await must('topic', 'delete', 'orders')
  assertMatch(t, await must('explain', 'orders'), /^orders \(deleted\)[^]*topic deleted/)

  await must('topic', 'create', 'last', '--replication-factor', '2')
  const other = [1, 2, 3].find((id) => id !== next) ?? 0
  await must('chaos', 'kill', String(other))
  const stale = await until('the last node notices that it is alone', async () => {
    const now = await run('explain', 'last')
    return now.stdout.includes('Last known: ') ? now : undefined
  })
  assertMatch(t, stale, {
    code: 0,
    stderr: new RegExp(
      `A majority of the voters is not responding[^]*Node ${other} is dead[^]*Fix: samsa chaos start [\\d ]*${other}`,
    ),
  })
})
