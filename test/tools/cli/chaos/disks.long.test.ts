/** Tests disk faults on real nodes: `samsa chaos backup`, `rollback` and `wipe`, and a leader whose disk stalls. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const folder = await temporaryFolder()
const dir = join(folder, 'c')
const run = (command: string, input = '') =>
  runCommand([...command.split(' '), '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' }, input })
t.teardown(async () => {
  await run('down --wipe --grace 2')
  await removeFolder(folder)
})

async function must(command: string, input?: string): Promise<string> {
  return stdoutOf(`samsa ${command}`, await run(command, input))
}

interface PartitionShape {
  readonly leader: number
  readonly isr: readonly number[]
}

async function partition(): Promise<PartitionShape> {
  const described = await must('topic describe orders --json')
  return (JSON.parse(described) as { topics: [{ partitionList: [PartitionShape] }] }).topics[0].partitionList[0]
}

/** Repeats a command for as long as it is rejected because replicas or voters are catching up. */
async function whenSafe(command: string): Promise<string> {
  let result = await run(command)
  await until(`"${command}" is safe`, async () => result.code !== 6 || (result = await run(command)).code !== 6, 60_000)
  return result.stdout
}

const records = (): Promise<string> => must('consume orders --exit-at-end')
const allInSync = (): Promise<void> =>
  until('all are in sync', async () => (await partition()).isr.length === 3, 60_000)
/** A wiped or rolled back node can be in sync before it is a voter again. Until then, the quorum cannot lose a node. */
const untilSafeToStop = (id: number): Promise<void> =>
  until(`node ${id} is safe to stop`, async () => (await run(`cluster safe-to-stop ${id}`)).code === 0, 60_000)
/** Marks a node's current directory, and returns a function that checks whether the mark still exists. */
async function markDirectory(id: number): Promise<() => boolean> {
  const mark = join(dir, `node-${id}`, '.mark')
  await writeFile(mark, '')
  return () => existsSync(mark)
}

await must('up --port 0')
await must('topic create orders')
await must('produce orders', 'first\n')

t.test('rollback fails if the node has no backup', async (t) => {
  assertMatch(t, await run('chaos rollback 3'), { code: 5, stderr: /node 3 has no backup[^]*samsa chaos backup 3/ })
})

t.test('wipe refuses to delete the only replica of a partition', async (t) => {
  await must('topic create solo --partitions 3 --replication-factor 1')
  const isKept = await markDirectory(1)
  assertMatch(t, await run('chaos wipe 1'), { code: 6, stderr: /in sync for solo\/\d[^]*Nothing was changed/ })
  assertMatch(t, await run('chaos run --faults wipe'), { code: 6, stderr: /Leave wipe and rollback out/ })
  t.equal(isKept(), true)
  await must('topic delete solo --yes')
})

t.test('a node that is rolled back or wiped restarts, and no record is lost', async (t) => {
  await must('chaos backup 3')
  await must('produce orders', 'second\n')
  for (const [command, id] of [
    ['rollback', 3],
    ['wipe', 2],
  ] as const) {
    const isKept = await markDirectory(id)
    assertMatch(t, await whenSafe(`chaos ${command} ${id}`), /, and has restarted\.\n$/)
    t.equal(isKept(), false)
    await allInSync()
    t.equal(await records(), 'first\nsecond\n')
  }
})

t.test('a chaos run with wipe and rollback faults passes, and deletes its backups', async (t) => {
  const { stdout } = await run('chaos run --faults wipe,rollback --seconds 12 --seed 1 --rate 200 --recovery 60 --json')
  assertMatch(t, JSON.parse(stdout), { passed: true, missedFaults: 0, failures: undefined })
  t.strictSame(
    [1, 2, 3].filter((id) => existsSync(join(dir, 'chaos', 'run-backups', `node-${id}`))),
    [],
  )
})

t.test('rollback on a stopped cluster requires --force, and does not start the node', async (t) => {
  await untilSafeToStop(3)
  await must('down')
  t.equal((await run('chaos rollback 3')).code, 6)
  assertMatch(t, await run('chaos rollback 3 --force'), { code: 0, stdout: /stays down/, stderr: /^Warning: / })
  await must('up')
  await allInSync()
  t.equal(await records(), 'first\nsecond\n')
})

t.test('a leader whose disk stalls hands over leadership', async (t) => {
  const { leader } = await partition()
  await untilSafeToStop(leader)
  await must(`chaos disk-slow ${leader} --delay 60s`)
  await must('produce orders --timeout 50', 'third\n')
  await must(`chaos kill ${leader}`)
  t.equal(await records(), 'first\nsecond\nthird\n')
})
