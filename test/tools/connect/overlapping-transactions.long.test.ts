/**
 * Random histories in which transactions begin, commit and become visible at different times, during snapshots and
 * restarts of capture. A commit that waits for a synchronous standby is streamed before any snapshot can see it.
 */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { chunkRows } from '../../../lib/tools/connect/connectors/postgres/backfill.ts'
import { encodeRequest } from '../../../lib/tools/connect/connectors/postgres/user-requests.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { captureScene, filled } from './capture-scene.ts'
import { startPostgres } from './databases.ts'
import { payload } from './source-tasks.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())
const options = { skip: server === undefined && 'PostgreSQL is not installed' }

/** Returns a session that changes its own rows in every chunk. Each step moves its transaction to another state. */
async function writerOf({ name, run }, index: number) {
  const session = await server.connect(name)
  const [{ pid }] = (await session.run('select pg_backend_pid() as pid')).rows
  const waiting = `from pg_stat_activity where pid = ${pid} and wait_event = 'SyncRep'`
  let committing
  const commitInvisibly = async () => {
    await session.run('set local synchronous_commit = on')
    committing = session.run('commit')
    await until('the commit waits for the standby', async () => (await run(`select ${waiting}`)).rows.length > 0)
  }
  const transitions = {
    idle: [['open', () => session.run(`begin; update big set n = n + 1 where id % 1000 = ${index}`)]],
    open: [
      ['idle', () => session.run('commit')],
      ['idle', () => session.run('rollback')],
      ['invisible', commitInvisibly],
      ['invisible', commitInvisibly],
    ],
    invisible: [['idle', () => run(`select pg_cancel_backend(pid) ${waiting}`).then(() => committing)]],
  }
  return {
    state: 'idle',
    close: () => session.close(),
    async step(random) {
      const [next, act] = random.pick(transitions[this.state])
      await act()
      this.state = next
    },
  }
}

/** Starts a snapshot, and holds the task after its first rows. Returns the function that lets the task continue. */
async function beginSnapshot({ task, start }) {
  await task().stop()
  const request = encodeRequest({ 'topic.prefix': 'shop' }, [...task().ledger.values()], {
    kind: 'snapshot',
    tables: ['public.big'],
  })
  task().ledger.set(JSON.stringify(request.partition), request)
  let release
  const hold = () => new Promise((resolve) => (release = resolve))
  await start({}, Infinity, (records) => !release && records.some((record) => payload(record)?.op === 'r') && hold())
  await task().until('the first rows', () => release !== undefined)
  return release
}

t.test('the last event of each row has its final value', options, async (t) => {
  const owner = await server.connect()
  await owner.run('alter system set synchronous_commit = local')
  await owner.run("alter system set synchronous_standby_names = 'absent'")
  await owner.run('select pg_reload_conf()').finally(() => owner.close())
  const scene = await captureScene(server, t, filled('big', 3 * chunkRows), { 'snapshot.mode': 'no_data' })
  const writers = await Promise.all(range(4).map((index) => writerOf(scene, index)))
  t.teardown(() => Promise.all(writers.map((writer) => writer.close())))
  await scene.start()
  await scene.settle()
  const seeds = range(rounds(4)).map((round) => chooseSeed() + round)
  const overlaps = new Set<string>()
  for (const seed of seeds) {
    const random = seeded(seed)
    const release = await beginSnapshot(scene)
    for (const writer of writers) for (let steps = 1 + random.below(3); steps > 0; steps--) await writer.step(random)
    release()
    const event = seed % 2 === 0 ? 'restart' : 'snapshot'
    if (event === 'restart')
      await delay(random.below(300))
        .then(() => scene.task().stop())
        .then(() => scene.start())
    // A snapshot must wait for an invisible commit. This pause gives it the opportunity not to.
    await delay(2000)
    for (const { state } of writers) if (state !== 'idle') overlaps.add(`${state} during a ${event}`)
    for (const writer of writers) while (writer.state !== 'idle') await writer.step(random)
    await scene.settle()
    const captured = new Map(scene.events('big').map(({ after }) => [after.id, after.n]))
    const { rows } = await scene.run('select id, n from big order by id')
    t.strictSame(
      rows.filter(({ id, n }) => captured.get(Number(id)) !== Number(n)),
      [],
      repeatRoundCommand(seed),
    )
  }
  if (seeds.length > 1) t.equal(overlaps.size, 4, [...overlaps].join(', '))
})
