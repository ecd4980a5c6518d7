/** Declares the arguments and flags of `samsa sql`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { registryOption } from '../shared/registry-flags.ts'

export const declareSql = (program: CliCommand) =>
  program
    .command('sql')
    .description('query the records of a topic')
    .argument('<query>', 'such as "select * from orders limit 5"; - reads it from stdin')
    .option(
      '-f, --follow',
      'keep reading new records; print windows when they close, and other aggregates whenever they change',
    )
    .option('--duckdb', 'run the query in DuckDB, which has subqueries, window functions and any number of joins')
    .option('--since <time>', 'with --duckdb, read only records from this time on, such as 1d; tables are read in full')
    .option(...registryOption)
    .clientOptions()
    .note('Columns: fields of JSON values, and _key, _value, _time, _topic, _partition, _offset, _headers.NAME.')
    .examples(
      `samsa sql "select * from orders since 10m where _key = '7'"`,
      'samsa sql "select customer.country, count(*), sum(amount) from orders group by 1 order by 2 desc"',
      'samsa sql "select tumble(1m) as minute, count(*) from page-views group by minute" --follow',
      'samsa sql --duckdb "select id from orders where amount > (select avg(amount) from orders)"',
    )

export type SqlFlags = FlagsOf<typeof declareSql>
