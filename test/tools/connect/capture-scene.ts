/** A database with the consecutive tasks that capture it. */
import type { Test } from 'tap'
import type { DatabaseServer } from './databases.ts'
import { payload, SourceTask } from './source-tasks.ts'

let databases = 0

export const filled = (name: string, rows: number, key = 'primary key') =>
  `create table ${name} (id int ${key}, n int); insert into ${name} select generate_series(1, ${rows}), 0;`

/** Creates a database, and runs consecutive tasks that share their offsets. */
export async function captureScene(server: DatabaseServer, t: Test, schema: string, common = {}) {
  const name = `shop${databases++}`
  const owner = await server.connect()
  await owner.run(`create database ${name}`).finally(() => owner.close())
  const database = await server.connect(name)
  await database.run(`${schema} create table marker (n serial primary key)`)
  const tasks: SourceTask[] = []
  const task = () => tasks.at(-1)!
  t.teardown(() =>
    task()
      .stop()
      .finally(() => database.close()),
  )
  const events = (table: string) =>
    tasks
      .flatMap(({ records }) => records)
      .flatMap((record) => (record.topic === `shop.public.${table}` && payload(record)) || [])
  return {
    name,
    task,
    events,
    run: (sql: string) => database.run(sql),
    ids: (table: string) =>
      events(table)
        .map(({ after }) => after.id)
        .sort((a, b) => a - b),
    async start(config = {}, limit = Infinity, afterBatch = undefined) {
      tasks.push(new SourceTask(server).resume(task()))
      await task().start({ 'database.dbname': name, 'slot.name': name, ...common, ...config }, limit, afterBatch)
      if (limit < Infinity) await task().ended()
    },
    /** Waits until the snapshots are complete and all changes have been streamed. */
    async settle() {
      for (let round = 0; round < 2; round++) {
        await task().snapshotsEnded()
        const { length } = events('marker')
        await database.run('insert into marker default values')
        await task().until('the marker', () => events('marker').length > length)
      }
    },
  }
}
