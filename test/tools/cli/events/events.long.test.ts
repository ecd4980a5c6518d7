/** `samsa events` on real nodes: following through random faults, and the history after snapshots and restarts. */
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { patientDetectors, productDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { program, removeClusterFolder, temporaryFolder } from '../../../support/node-process.ts'
import { range } from '../../../support/range.ts'
import { replayEvents, rolesOf } from '../../../support/replayed-events.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { until } from '../../../support/waiting.ts'

t.setTimeout(600_000 * rounds(1))

const jsonLines = (text: string) =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))

/** Starts three nodes that take a snapshot after every change, so that a node that was down receives one. */
async function cluster(t: Test, detectors: object) {
  const folder = await temporaryFolder()
  t.teardown(() => removeClusterFolder(folder))
  const dir = join(folder, 'c')
  const run = (command: string) => runCommand(command.split(' '), { env: { SAMSA_BOOTSTRAP: '', SAMSA_DIR: dir } })
  async function must(command: string): Promise<string> {
    const { code, stdout, stderr } = await run(command)
    if (code !== 0) throw new Error(`samsa ${command}: ${code}\n${stdout}${stderr}`)
    return stdout
  }
  const set = { ...detectors, 'metadata.log.max.snapshot.interval.ms': '1', 'auto.leader.rebalance.enable': 'false' }
  await must(`up --port 0 ${setOptions(set)}`)
  return { dir, run, must, events: async (flags = '') => jsonLines(await must(`events --json ${flags}`.trim())) }
}

const faults = [
  ['kill', 'start'],
  ['pause', 'resume'],
  ['stop', 'start'],
  ['isolate', 'heal'],
]

for (const seed of range(rounds(1)).map((index) => chooseSeed() + index))
  t.test(`a follower gets each event once during faults: ${repeatRoundCommand(seed, 'cli/events')}`, async (t) => {
    const { dir, must, events } = await cluster(t, productDetectors)
    const follower = await startChild(process.execPath, [
      program,
      'events',
      '-f',
      '--from',
      '0',
      '--json',
      '--dir',
      dir,
    ])
    t.teardown(() => void follower.process.kill())
    await until('the follower has started', () => follower.stdout() !== '', 60_000)
    const [random, topics] = [seeded(seed), []]
    for (const round of range(4)) {
      const [fault, repair] = faults[(seed + round) % faults.length]
      await must(`chaos ${fault} ${random.pick(['controller', '1', '2', '3'])} --timeout 120`)
      for (const step of range(3)) {
        const kind = topics.length === 0 ? 'create' : random.pick(['create', 'create', 'alter', 'delete'])
        const name = kind === 'create' ? `topic-${round}-${step}` : random.pick(topics)
        if (kind === 'create') topics.push(name)
        if (kind === 'delete') topics.splice(topics.indexOf(name), 1)
        const flags = {
          create: `-p ${1 + random.below(9)} --replication-factor 2`,
          alter: `-c retention.ms=${1e9 + round * 10 + step}`,
          delete: '--yes',
        }
        await must(`topic ${kind} ${name} ${flags[kind]} --timeout 120`)
      }
      await must(`chaos ${repair} all`)
      await must('wait healthy --timeout 120')
    }
    // A busy machine may cause further failovers, so the state counts only if no event has followed it.
    const quietState = async () => {
      const [before, description] = [await events(), JSON.parse(await must('topic describe --json'))]
      return (await events()).length === before.length && [before, description.topics]
    }
    const [stored, described] = await until('the cluster is quiet', quietState, 120_000)
    await until('the follower has caught up', () => jsonLines(follower.stdout()).length >= stored.length, 60_000)
    t.strictSame(jsonLines(follower.stdout()).slice(0, stored.length), stored)
    const replayed = replayEvents(stored)
    t.strictSame(
      replayed.topics,
      Object.fromEntries(described.map(({ name, partitionList }) => [name, partitionList.map(rolesOf)])),
    )
    const overrides = described.flatMap(({ name, configs }) =>
      Object.entries(configs).map(([key, value]) => [`topic/${name} ${key}`, value]),
    )
    t.strictSame(replayed.configs, { 'broker/ min.insync.replicas': '2', ...Object.fromEntries(overrides) })
  })

t.test('a failover is explained after snapshots and a restart, also by the node that has missed it', async (t) => {
  const { dir, run, must, events } = await cluster(t, patientDetectors)
  await must('topic create orders -p 3')
  const [{ nodeId: killed }] = (await events('--kind election')).slice(-1)
  await must(`chaos kill ${killed}`)
  for (const index of range(4)) await must(`topic create other-${index} -p 1 --replication-factor 2 --timeout 120`)
  await must('chaos start all')
  await must('wait healthy --timeout 120')
  await must('down')
  const ofKilled = await events(`--data ${join(dir, `node-${killed}`)}`)
  t.equal(ofKilled.find(({ kind, change }) => kind === 'gap' || change === 'fenced').kind, 'gap')
  const ofOther = await events(`--data ${join(dir, `node-${(killed % 3) + 1}`)} --node ${killed} --kind node`)
  t.equal(ofOther.find(({ change }) => change === 'fenced').reason, 'connectionLost')
  await must('up')
  const { nodes } = JSON.parse(await must('status --json'))
  const through = `--bootstrap 127.0.0.1:${nodes.find(({ id }) => id === killed).port}`
  assertMatch(t, await must(`explain orders ${through}`), new RegExp(`node ${killed} was fenced \\(connection lost\\)`))
  t.strictSame(
    (await events(through)).filter(({ kind }) => kind === 'gap'),
    [],
  )
  const quorum = JSON.parse(await must(`explain quorum --json ${through}`))
  assertMatch(t, quorum.events.filter(({ kind }) => kind === 'election')[1], {
    previousNodeId: killed,
    reason: 'connectionLost',
  })
  t.strictSame(quorum.election, quorum.events.at(-1))

  await must('topic create quorum -p 1')
  assertMatch(t, await must('explain quorum'), /^quorum\/0\n/, 'a topic takes precedence')
  assertMatch(t, await events('--max 1 --kind TOPIC'), [{ topic: 'quorum' }])
  assertMatch(t, (await events('--records')).findLast(({ records }) => records?.[0].type === 'topic').records[0], {
    name: 'quorum',
  })
  for (const flags of ['-f --until 1m', '--records --topic a', '--kind leaders', '--since 1m --until 2m'])
    t.equal((await run(`events ${flags}`)).code, 2, flags)
})
