/** Builds the pipeline of the manual's page from its own code blocks. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { postgresVersion, startPostgres } from '../connect/databases.ts'
import { openWorkbench, settled } from './workbench.ts'

t.test(
  'the pipeline equals the database without a warning',
  { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
  async (t) => {
    const [server, bench] = await Promise.all([startPostgres(), openWorkbench()])
    const database = await server.connect()
    t.teardown(() => Promise.all([bench.close(), database.close().finally(() => server.stop())]))
    const page = readFileSync('docs/develop/database-pipeline.md', 'utf8').replaceAll('5432', String(server.port))
    const [table, capture, query, sink, repair] = Array.from(page.matchAll(/^```\w*\n(.*?)^```/gms), ([, text]) => text)
    await database.run(table)
    await database.run(
      "insert into orders select i, 'shop' || i % 3, i * 1.25, 'open', repeat(md5(i::text), 200) from generate_series(1, 20) i",
    )
    const worker = await bench.worker()
    await worker.add('capture', JSON.parse(capture).config)
    await settled(async () => (await bench.admin.listTopics()).includes('shop.public.orders'), true)
    await bench.write('backlog.sql', query)
    const running = await bench.start('stream', 'run', 'backlog.sql')
    await bench.printed(running, /Running/)
    await worker.add('sink', JSON.parse(sink).config)
    const isEqual = async () => {
      await worker.check()
      const selects = [query.replace(/.*? as\n|;/gs, '').replace('table shop.public.', ''), 'select * from backlog']
      const [expected, actual] = await Promise.all(
        selects.map((select) =>
          database.run(`select shop, orders::int, total::float from (${select}) t order by 1`).catch(String),
        ),
      )
      return JSON.stringify(expected.rows) === JSON.stringify(actual.rows ?? 'none')
    }
    await database.run("update orders set status = 'shipped' where id < 5; delete from orders where id > 17")
    t.ok(await settled(isEqual, true))
    const logged = (worker.child.stdout() + worker.child.stderr())
      .split('\n')
      .filter((line) => /"level":("warn|40)/.test(line))
    t.strictSame([running.stderr().match(/.*warning.*/gi), logged], [null, []])
    await database.run("truncate orders; insert into orders values (1, 'new', 2, 'open')")
    await bench.samsa(...repair.trim().split(' ').slice(1), '--url', worker.url)
    t.ok(await settled(isEqual, true))

    await worker.add('refused', { ...JSON.parse(capture).config, 'database.user': 'nobody', 'slot.name': 'other' })
    const taskOf = async () => (await worker.ask('GET', '/connectors/refused/status')).json.tasks?.[0] ?? {}
    t.ok(
      await settled(
        async () => /^FAILED .*role "nobody"/s.test(await taskOf().then(({ state, trace }) => `${state} ${trace}`)),
        true,
      ),
    )
  },
)
