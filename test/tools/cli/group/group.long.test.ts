/** Tests `samsa group`, `lag`, `consume --group` and `log` on three nodes, including member and coordinator crashes. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { type Child, startChild } from '../../../support/children.ts'
import { type ClusterProcesses, startCluster } from '../../../support/cluster-processes.ts'
import { commandsWith } from '../../../support/commands.ts'
import { program } from '../../../support/node-process.ts'
import { range } from '../../../support/range.ts'
import { until, within } from '../../../support/waiting.ts'

let cluster: ClusterProcesses
const children: Child[] = []

t.before(async () => {
  const set = {
    'offsets.topic.num.partitions': '6',
    'group.consumer.min.session.timeout.ms': '3000',
    'group.consumer.session.timeout.ms': '3000',
    'group.consumer.heartbeat.interval.ms': '500',
    'group.consumer.min.heartbeat.interval.ms': '500',
  }
  cluster = await startCluster({ set })
})

t.teardown(async () => {
  for (const child of children) child.process.kill('SIGKILL')
  await cluster.end()
})

const bootstrap = (): string =>
  cluster.nodes
    .filter(({ running }) => running)
    .map(({ port }) => `127.0.0.1:${port}`)
    .join(',')
const { run, output } = commandsWith(() => ({ cwd: cluster.folder, env: { SAMSA_BOOTSTRAP: bootstrap() } }))

const json = async <T>(command: string, input = ''): Promise<T> =>
  JSON.parse(await output(`${command} --json`, input)) as T
const numbers = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, index) => `${from + index}\n`).join('')
const linesOf = (text: string): number[] => text.split('\n').slice(0, -1).map(Number)
const sorted = (values: readonly number[]): number[] => [...new Set(values)].sort((a, b) => a - b)

interface Groups {
  readonly groups: readonly {
    readonly coordinator: number
    readonly lag: number | null
    readonly members: readonly { readonly assignment: readonly { readonly partitions: readonly number[] }[] }[]
  }[]
}

/** Starts a group member in the background. */
async function member(command: string): Promise<Child> {
  const child = await startChild(process.execPath, [program, ...command.split(' ')], {
    env: { ...process.env, SAMSA_BOOTSTRAP: bootstrap(), NO_COLOR: '1' },
  })
  children.push(child)
  return child
}

t.test('a group resumes from its committed offsets, and its lag is shown', async (t) => {
  await output('topic create t --partitions 4 --replication-factor 3')
  await output('produce t -q --codec lz4', numbers(0, 400))
  t.strictSame(sorted(linesOf(await output('consume t --group g --max 150'))).length, 150)
  t.equal((await json<Groups>('group lag g')).groups[0]?.lag, 250, 'only printed records are committed')
  t.equal(linesOf(await output('consume t --group g --exit-at-end')).length, 250)
  t.equal(await output('consume t --group g --exit-at-end'), '')
  const shape = { group: 'g', type: 'consumer', state: 'Empty', protocolType: 'consumer', coordinator: Number }
  assertMatch(t, await json('group list'), { groups: [shape] })
  t.equal(await output('group list -q --type Consumer --state empty,stable'), 'g\n')
  assertMatch(
    t,
    await run('group list --state Stabel'),
    { code: 2, stderr: /Expected Stable, Empty, .+, not "Stabel"/ },
    'a typo',
  )
  assertMatch(t, await run('group list --type simple'), {
    code: 2,
    stderr: /Expected classic, consumer, .+, not "simple"/,
  })
  assertMatch(t, await run('group list --state Stable'), { code: 0, stdout: '', stderr: 'No group matches.\n' })
  assertMatch(t, await json('group describe g'), {
    groups: [{ ...shape, members: 0, lag: 0, topics: [{ topic: 't', partitions: 4, assigned: 0, lag: 0 }] }],
  })
  assertMatch(t, await json('group members g'), { groups: [{ ...shape, members: [] }] })
  assertMatch(t, await json('lag'), { groups: [{ group: 'g', topic: 't', partitions: 4, lag: 0 }] })
  assertMatch(
    t,
    await output('group lag g'),
    /^g {2}consumer group, Empty, 0 members.* lag 0\nTOPIC +PARTITION +COMMITTED +END +LAG/,
  )
  assertMatch(t, await output('topic describe t --sizes'), /SIZES\n[^]*\d B, [^]* in 12 replicas\nlast writers: /)
  t.strictSame(
    sorted(linesOf(await output('consume t --group old --group-protocol classic --exit-at-end'))),
    range(0, 400),
    'the classic protocol',
  )
  assertMatch(t, await json('group describe old'), { groups: [{ type: 'classic', state: 'Empty', lag: 0 }] })
  assertMatch(t, await run('group describe g nope'), {
    code: 5,
    stdout: /^g {2}/,
    stderr: 'samsa: group "nope" does not exist.\n  "samsa group list" shows all groups.\n',
  })
})

t.test('group reset previews by default, and is rejected while the group has members', async (t) => {
  const committed = async (): Promise<number> =>
    (
      await json<{ groups: { partitions: { committed: number | null }[] }[] }>('group lag g')
    ).groups[0]?.partitions.reduce((sum, partition) => sum + (partition.committed ?? 0), 0) ?? -1
  assertMatch(t, await run('group reset g --all-topics --to-earliest'), {
    code: 0,
    stdout: /AFTER/,
    stderr: 'Nothing was changed. Add --execute to apply this.\n',
  })
  t.equal(await committed(), 400)
  assertMatch(t, await run('group reset g --all-topics --to-earliest --execute'), {
    code: 0,
    stdout: /AFTER/,
    stderr: `Set 4 offsets of group "g".\nUsed the cluster at ${bootstrap()} (from SAMSA_BOOTSTRAP).\n`,
  })
  t.equal(await committed(), 0)
  await writeFile(join(cluster.folder, 'offsets.json'), await output('group reset g --topic t --to-latest --json'))
  assertMatch(t, await json('group reset g --from-file offsets.json --execute'), {
    group: 'g',
    executed: true,
    offsets: [{ topic: 't', partition: 0, before: 0, after: Number, note: null }, Object, Object, Object],
  })
  t.equal(await committed(), 400)
  await output('group reset g --topic t:0,1 --to-time 2020-01-01T00:00:00Z --execute')
  await output('group reset g --topic t:2,3 --by-duration 1h --execute')
  t.equal(await committed(), 0, 'all records are newer')
  assertMatch(t, await run('group reset g --topic t --shift-by x'), {
    code: 2,
    stderr: /--shift-by.* Expected a whole number, such as 100 or -100/,
  })
  assertMatch(t, await run('consume t --group='), { code: 2, stderr: /--group is empty/ })
  await output('group reset g --topic t --shift-by 2 --execute')
  const sizes =
    (await json<{ groups: { partitions: { end: number }[] }[] }>('group lag g')).groups[0]?.partitions.map(({ end }) =>
      Math.min(2, end),
    ) ?? []
  t.equal(
    await committed(),
    sizes.reduce((sum, size) => sum + size, 0),
  )
  const refused: readonly (readonly [command: string, code: number, said: RegExp])[] = [
    ['group reset g', 2, /no target position was specified/],
    ['group reset g --to-latest', 2, /no topics were specified/],
    ['group reset g --all-topics --to-latest --to-earliest', 2, /more than one target position/],
    ['group reset g --topic t --to-offset x', 2, /--to-offset/],
    ['group reset g --topic nope --to-latest', 5, /topic "nope" does not exist/],
    ['group reset g --topic t:9 --to-latest', 5, /has no partition 9: its partitions are 0 to 3/],
    ['group reset nope --all-topics --to-latest', 5, /group "nope" does not exist/],
    ['group reset g --from-file nope.csv', 5, /file "nope.csv" does not exist/],
    ['group delete nope', 5, /group "nope" does not exist/],
    ['group delete-offsets g --topic u', 5, /has no committed offsets for topic "u"/],
    ['consume t --group g --partition 1', 2, /--partition and --group/],
    ['consume t --group g --from 5', 2, /--from "5" does not work with --group/],
    ['consume t u', 2, /several topics need --group/],
  ]
  for (const [command, code, said] of refused)
    assertMatch(t, await run(command), { code, stdout: '', stderr: said }, command)
})

t.test(
  'members share partitions, and every record is read and committed after a member and the coordinator crash',
  async (t) => {
    const [one, two] = await Promise.all([
      member('consume t --group shared --from end'),
      member('consume t --group shared --from end'),
    ])
    const owned = async (): Promise<number[]> => {
      const { stdout } = await run('group members shared --json')
      const [group] = stdout === '' ? [] : (JSON.parse(stdout) as Groups).groups
      return (group?.members ?? []).map(({ assignment }) => assignment.flatMap(({ partitions }) => partitions).length)
    }
    await until('both members have two partitions', async () => (await owned()).join() === '2,2')
    assertMatch(t, await run('group reset shared --all-topics --to-earliest --execute'), {
      code: 6,
      stdout: '',
      stderr: /^samsa: group "shared" has 2 active members[^]*"samsa group members shared"/,
    })
    assertMatch(t, await run('group reset shared --all-topics --to-earliest'), {
      code: 0,
      stderr: /Nothing was changed\. The reset cannot be applied now: group "shared" has 2 active members/,
    })
    assertMatch(t, await run('group delete shared'), { code: 6, stderr: /has active members/ })
    assertMatch(t, await run('group delete-offsets shared --topic t'), {
      code: 6,
      stderr: /has members that subscribe to the topic/,
    })
    const read = (): number[] => sorted([...linesOf(one.stdout()), ...linesOf(two.stdout())])
    await output('produce t -q --partition 0', numbers(1000, 1100))
    await output('produce t -q --partition 3', numbers(1100, 1200))
    await until('both have read', () => read().length === 200)

    const coordinator = (await json<Groups>('group describe shared')).groups[0]?.coordinator ?? 0
    await cluster.node(coordinator).kill()
    await output('produce t -q', numbers(1200, 1300))
    await until('records after the death of the coordinator are read', () => read().length === 300)
    await until('and committed', async () => (await json<Groups>('group lag shared')).groups[0]?.lag === 0)

    one.process.kill('SIGKILL')
    await until('the other has all partitions', async () => (await owned()).join() === '4')
    await output('produce t -q', numbers(1300, 1500))
    await until('it reads new records', () => read().length === 500)
    t.strictSame(read(), range(1000, 1500))
    two.process.kill('SIGTERM')
    assertMatch(t, await two.ended, { code: 130 }, 'a stopped member commits and leaves')
    assertMatch(t, await json('group lag shared'), { groups: [{ state: 'Empty', lag: 0 }] })
    await cluster.node(coordinator).start()
    t.equal(
      await output('group delete-offsets shared --topic t:1,2'),
      'Deleted the offset of group "shared" for t/1.\nDeleted the offset of group "shared" for t/2.\n',
    )
    assertMatch(t, await json('group delete shared g old'), { deleted: ['shared', 'g', 'old'], errors: [] })
    t.strictSame(await json('group list'), { groups: [] })
  },
)

t.test('lag --watch prints updates until it is interrupted', async (t) => {
  await output('consume t --group w --exit-at-end')
  const watching = await member('lag --watch --interval 0.2 --json')
  const seen = () =>
    watching
      .stdout()
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as { groups: { group: string; lag: number }[] })
  await until('no lag', () => seen().some(({ groups }) => groups.some(({ group, lag }) => group === 'w' && lag === 0)))
  await output('produce t -q', numbers(0, 50))
  await until('the lag of new records', () =>
    seen().some(({ groups }) => groups.some(({ group, lag }) => group === 'w' && lag === 50)),
  )
  watching.process.kill('SIGINT')
  assertMatch(t, await watching.ended, { code: 130 })
  assertMatch(t, await output('lag w'), /^GROUP +TOPIC[^\n]*\nw +t +Empty +0 +4 +0 +50 +/)

  const patient = await member('lag --watch --interval 3600 --json')
  await until('its first reading', () => patient.stdout() !== '')
  patient.process.kill('SIGINT')
  assertMatch(t, await within('its end', patient.ended), { code: 130 })
})

t.test('suggests a similar name when a topic or group name is misspelled', async (t) => {
  await output('topic create payments')
  await output('consume payments --group billing --exit-at-end')
  for (const command of ['produce payment', 'consume paymets', 'topic describe paiments'])
    assertMatch(
      t,
      await run(command, 'x\n'),
      { code: 5, stderr: /does not exist\.\n +Did you mean "payments"\?/ },
      command,
    )
  assertMatch(t, await run('group describe biling'), { code: 5, stderr: /Did you mean "billing"\?/ })
})

t.test('dumps and verifies the stored batches of every replica', async (t) => {
  await output('topic create d --replication-factor 3')
  await output('produce d -q --codec gzip --key k', 'a\nb\n')
  await output('produce d -q', 'c\n')
  const lines = (text: string): Record<string, unknown>[] =>
    text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Record<string, unknown>)
  const batch = { leaderEpoch: Number, isSound: true, isControl: false, producerEpoch: 0, baseSequence: 0 }
  const whole = [
    {
      log: {
        topic: 'd',
        partition: 0,
        logStartOffset: 0,
        storedEndOffset: 3,
        isDamaged: false,
        segments: [{ baseOffset: 0, endOffset: 3 }],
      },
    },
    {
      batch: { ...batch, baseOffset: 0, lastOffset: 1, records: 2, codec: 'gzip' },
      records: [
        { offset: 0, key: 'k', value: 'a' },
        { offset: 1, value: 'b' },
      ],
    },
    { batch: { ...batch, baseOffset: 2, records: 1, codec: 'none' }, records: [{ offset: 2, key: null, value: 'c' }] },
  ]
  for (const { id } of cluster.nodes) {
    await until(`node ${id} has all`, async () => lines(await output(`log dump d/0 --node ${id} --json`)).length === 3)
    assertMatch(t, lines(await output(`log dump d/0 --node ${id} --records --json`)), whole)
  }
  assertMatch(t, lines(await output('log dump d/0 --from 2 --json')), [Object, { batch: { baseOffset: 2 } }])
  assertMatch(
    t,
    await output('log dump d/0 --records --max 1'),
    /^d\/0 {2}on node \d: offsets 0 to 3[^\n]*\n +BASE[^\n]*\n[^\n]*gzip[^\n]*\n +0 [^\n]*"k" → "a"\n +1 [^\n]*"b"\n$/,
  )
  assertMatch(t, await json('log verify d'), {
    logs: [1, 2, 3].map((node) => ({ topic: 'd', partition: 0, node, bytes: Number, faults: [] })),
  })
  assertMatch(t, await run('log dump nope/0'), { code: 5, stderr: /topic "nope" does not exist/ })
  assertMatch(t, await run('log dump d/4'), { code: 5, stderr: /has no partition 4/ })
  assertMatch(t, await run('log dump d/0 --node 9'), { code: 5, stderr: /node 9 is down, or has no replica of d\/0/ })
  assertMatch(t, await run('log dump d'), { code: 2, stderr: /Expected TOPIC\/PARTITION/ })
  const node = cluster.node(2)
  assertMatch(t, await run(`log verify --data ${node.dataDir}`), { code: 6, stderr: /is running/ })
  await node.kill()
  assertMatch(t, await json(`log verify d/0 --data ${node.dataDir}`), {
    logs: [{ topic: 'd', partition: 0, node: 2, faults: [] }],
  })
  assertMatch(
    t,
    lines(await output(`log dump d/0 --data ${node.dataDir} --records --json`)),
    whole,
    'of a stopped node',
  )
  assertMatch(t, await run(`log dump nope/0 --data ${node.dataDir}`), { code: 5, stderr: /has no log of/ })
  assertMatch(t, await run(`log dump d/0 --data ${cluster.folder}`), {
    code: 5,
    stderr: /is not the data directory of a node/,
  })
  await node.start()
  assertMatch(t, await readFile(join(cluster.folder, 'offsets.json'), 'utf8'), /"after"/)
})
