/** Tests that an error for unsupported SQL names the construct. */
import t from 'tap'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'

const compile = (query: string) => new QueryRun(parseQuery(query), 0)

t.test('the error names the unsupported construct', async (t) => {
  const messages = {
    'select id from t where id in (select id from u)': /^Subqueries/,
    'select id from t where exists (select 1 from u)': /^Subqueries/,
    'select * from (select id from t) x': /^Subqueries/,
    'with x as (select id from t) select * from x': /^Common table expressions/,
    'select id from t union all select id from u': /^"union" is not supported/,
    'select id from t where id = 1 except select id from u': /^"except" is not supported/,
    'DELETE FROM t': /^"delete" statements/,
    'select row_number() over (order by id) from t': /^Window functions/,
    'select count(*) filter (where id = 1) from t': /^"filter \(where …\)" .* count\(case when/,
    "select id from t where _time > now() - interval '1 hour'": /^"interval" .* 1h/,
    "select id from t where _time > timestamp '2026-01-01'": /^A "timestamp" literal/,
    'select extract(hour from _time) from t': /^"extract" .* date_trunc/,
    "select _time at time zone 'UTC' from t": /^"at time zone"/,
    "select customer->>'id' from t": /^The JSON operators -> and ->>/,
    "select json_extract(_value, '$.id') from t": /^"json_extract\(…\)" .* a path/,
    "select id from t where 'x' = any(tags)": /^"any\(…\)" .* unnest/,
    'select id from t where id = any(array[1, 2])': /^Array literals/,
    "select id from t where tags @> 'x'": /^Containment operators/,
    "select id from t where note ~ '^a'": /^Regular expressions/,
    "select id from t where note not similar to 'a'": /^"similar to"/,
    'select id from t where a is not distinct from b': /^"is distinct"/,
    'select id from t where id == 1': /^The operator ==/,
    'select id from t right join u on a = b': /^"right join" is not supported/,
    'select id from t full join u on a = b': /^"full join" is not supported/,
    'select id from t full outer join u on a = b': /^"full outer join" is not supported/,
    'select id from t cross join u': /^"cross join" is not supported/,
    'select id from t anti join u on a = u.b': /^"anti join" is not supported/,
    'select id from t semi join u on a = u.b': /^"semi join" is not supported/,
    'select id from t outer join u on a = u.b': /^"outer join" is not supported/,
    'select id from t asof left join u on a = u.b': /^"asof left join" is not supported/,
    'select id from t, u': /^A list of topics/,
    'select id from t join u using (id)': /^"using"/,
    'select id from t join u on v.a = u.b join v on a = v.c': /^"v" must be joined before/,
    'select distinct on (id) note from t': /^"distinct on"/,
    'select top 5 id from t': /^"top" .* "limit 10"/,
    'select id from t order by id nulls last': /^"nulls last"/,
    'select count(*) from t window tumbling (size 1 minute)': /^A "window" clause/,
    'select substring(note from 2) from t': /^Keywords in the arguments of "substring"/,
    'select t.* from t': /^"NAME\.\*"/,
    'select age(id) from t': /^There is no function "age". The available functions/,
  }
  for (const [query, message] of Object.entries(messages))
    assertThrows(t, () => compile(query), { name: 'SqlError', message }, query)
})

t.test('the keywords of unsupported constructs are still valid as identifiers', async (t) => {
  assertMatch(
    t,
    parseQuery('select interval, top, count(*) filter /* a comment */ from t full left outer join u on a = b'),
    {
      items: [{ name: 'interval' }, { name: 'top' }, { name: 'filter' }],
      source: { name: 'full' },
      joins: [{ isLeft: true }],
    },
  )
})
