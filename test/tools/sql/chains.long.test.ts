/** Compares chained statements over a backlog with DuckDB. They include Nexmark's queries 5, 7 and 8. */
import { DuckDBInstance } from '@duckdb/node-api'
import t from 'tap'
import { sql, trial } from '../../../lib/tools/streams/index.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { outputRows } from './output-rows.ts'
import { openWorkbench, settled } from './workbench.ts'
import { assertExcludes } from '../../support/assertions.ts'

const file = `
create stream bid_counts as select auction, hop(10m, 5m) as start, count(*) as n from bids group by auction, start emit final;
create stream top_counts as select start, max(n) as n from bid_counts group by start, tumble(5m) emit final;
create stream q5 as select c.auction, c.start::time::number as start from bid_counts c join top_counts t on c.start = t.start within 1s where c.n = t.n;

create stream top_prices as select tumble(10m) as start, max(price) as price from bids group by start emit final;
create stream q7 as select b.id from bids b join top_prices t on b.price = t.price within 10m where b._time >= t.start and b._time < t.start + 10m;

create stream new_people as select id, tumble(10m) as start from people group by id, start emit final;
create stream new_sellers as select seller, tumble(10m) as start from auctions group by seller, start emit final;
create stream q8 as select p.id from new_people p join new_sellers s on p.id = s.seller within 1s;

create table cities as select id, last(city) as city from people group by id;
create stream located as select b.id, c.city from bids b join auctions a on b.auction = a.id within 20m left join table cities c on a.seller = c._key;
create table by_city as select city, count(*) as n from located group by city, tumble(10m);`

const located =
  'from bids b join auctions a on b.auction = a.id and abs(b.ms - a.ms) <= 1200000 left join people p on a.seller = p.id'
const references = {
  q5: `select auction, start::double as start from (select auction, (ms // 300000 - back) * 300000 as start, count(*) as n
    from bids, (values (0), (1)) hops(back) group by all) qualify n = max(n) over (partition by start)`,
  q7: 'select id::int as id from bids qualify price = max(price) over (partition by ms // 600000)',
  q8: 'select distinct p.id::int as id from people p join auctions a on p.id = a.seller and p.ms // 600000 = a.ms // 600000',
  located: `select b.id::int as id, city ${located}`,
  by_city: `select city, count(*)::int as n ${located} group by city, b.ms // 600000`,
}
const kindOf = (name: string) => (name === 'by_city' ? 'table' : 'stream')

const random = seeded(chooseSeed())
const start = Date.UTC(2026, 0, 1)
const series = (length: number, fields: (id: number) => object) =>
  Array.from({ length }, (_, id) => ({ id, ms: start + Math.floor((id * 14_400_000) / length), ...fields(id) }))
const events = {
  people: series(100, () => ({ city: random.pick(['Aarhus', 'Brno', 'Cork']) })),
  auctions: series(200, (id) => ({ seller: (id >> 1) - random.below(5) })),
  bids: series(1200, (id) => ({ auction: Math.floor(id / 6) - random.below(25), price: random.below(500) })),
}

async function expectedRows() {
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' })
  const connection = await instance.connect()
  for (const [name, rows] of Object.entries(events)) {
    const values = rows.map((row) => `(${JSON.stringify(Object.values(row)).slice(1, -1).replaceAll('"', "'")})`)
    await connection.run(`create table ${name} as from (values ${values.join()}) t(${Object.keys(rows[0]).join()})`)
  }
  const expected = []
  for (const [name, query] of Object.entries(references))
    expected.push([
      name,
      (await connection.runAndReadAll(query))
        .getRowObjects()
        .map((row) => JSON.stringify(row))
        .sort(),
    ])
  connection.closeSync()
  instance.closeSync()
  return expected
}

t.test('chains equal DuckDB in a trial', async (t) => {
  const expected = await expectedRows()
  t.ok(expected.every(([, rows]) => rows.length > 20))
  for (const partitions of [1, 3]) {
    const run = trial(sql(file), { partitions })
    for (const [topic, rows] of Object.entries(events)) for (const row of rows) run.send(topic, row, { at: row.ms })
    run.crash()
    run.advance('1d')
    for (const [name, rows] of expected)
      t.strictSame(outputRows(kindOf(name), run.read(name)), rows, `${name}, ${partitions} partitions`)
    t.strictSame(run.warnings, [])
  }
})

t.test('chains equal DuckDB in a cluster, even if a later statement starts first and alone', async (t) => {
  const [bench, expected] = [await openWorkbench(), await expectedRows()]
  t.teardown(() => bench.close())
  await bench.topics(3, ...Object.keys(events), ...sql(file).map(({ graph }) => graph.name))
  const timestamp = start + 86_400_000
  for (const [topic, rows] of Object.entries(events))
    await bench.producer.send(topic, [
      ...rows.map((row) => ({ value: JSON.stringify(row), timestamp: row.ms, partition: row.id % 3 })),
      // These records close the last windows, and match nothing.
      ...[0, 1, 2].map((partition) => ({ value: '{}', timestamp, partition })),
    ])
  await bench.write('auctions.sql', file)
  const alone = await bench.start('stream', 'run', 'auctions.sql', '--only', 'located')
  await bench.printed(alone, /Running/)
  const all = await bench.start('stream', 'run', 'auctions.sql')
  for (const [name, rows] of expected)
    t.strictSame(await settled(() => bench.rows(kindOf(name), name), rows), rows, name)
  for (const child of [alone, all]) {
    t.equal((await bench.stop(child)).code, 0, child.stderr())
    assertExcludes(t, child.stderr(), /too late|missed/)
  }
})
