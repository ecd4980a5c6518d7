/**
 * Generates queries over the topics of generated-data.ts. Where docs/develop/sql.md lists a difference of dialect, the
 * text has both forms, as «Samsa¦DuckDB».
 */
import type { Seeded } from '../../support/seed.ts'

/** Returns the form of a query for one engine. */
export function inDialect(query: string, engine: 'samsa' | 'duckdb'): string {
  return query.replace(/«([^¦]*)¦([^»]*)»/g, engine === 'samsa' ? '$1' : '$2')
}

const minutes = (count: number): string => `«${count}m¦interval ${count} minute»`

/** A persistent query. `select` also runs over stored records, and `ending` has the clauses that do not. */
export interface GeneratedStatement {
  readonly kind: 'stream' | 'table'
  readonly select: string
  readonly ending: string
}

/** The generator of one query. */
export class QueryGenerator {
  readonly #random: Seeded
  readonly #joined: 'customers' | 'payments' | undefined
  readonly #hasUnnest: boolean

  constructor(random: Seeded) {
    this.#random = random
    this.#joined = random.pick([undefined, undefined, 'customers', 'payments'] as const)
    this.#hasUnnest = random.below(6) === 0
  }

  #pick<T>(...choices: readonly T[]): T {
    return this.#random.pick(choices)
  }

  /** Picks a template, and replaces each of #N, #S, #T and #C with a number, string, time or condition. */
  #expand(depth: number, ...templates: readonly string[]): string {
    return this.#pick(...templates).replace(/#[NSTC<!]/g, (symbol) => {
      const inner = this.#random.below(depth)
      if (symbol === '#<') return this.#pick('<', '<=', '>', '>=', '=', '<>')
      if (symbol === '#!') return this.#pick('', 'not ')
      if (symbol === '#N') return this.#number(inner)
      return symbol === '#S' ? this.#text(inner) : symbol === '#T' ? this.#time(inner) : this.#condition(inner)
    })
  }

  #number(depth: number): string {
    const other = this.#joined === undefined ? 'id' : { customers: 'j.level', payments: 'fee' }[this.#joined]
    if (depth === 0)
      return this.#pick(
        'o.id',
        'amount',
        'address.floor',
        'customer::int',
        other,
        `${this.#random.below(60) / 4}::double`,
      )
    return this.#expand(
      depth,
      '(#N + #N * #N)',
      '(#N - #N - #N)',
      '(#N / 4)',
      '(#N % 3)',
      '(- #N)',
      'abs(#N)',
      'round(#N)',
      'floor(#N)',
      'ceil(#N)',
      '«¦trunc»(#N)::bigint',
      'coalesce(#N, #N)',
      'nullif(#N, #N)',
      'length(#S)',
      'length(tags)',
      '(#C)::int',
      '(trace - 9007199254740991)',
      '(#T::date - #T::date)',
      'case when #C then #N else #N end',
      'case customer when 1 then #N when 2 then #N end',
    )
  }

  #text(depth: number): string {
    const other = this.#joined === undefined ? 'o._key' : { customers: 'country', payments: 'j.method' }[this.#joined]
    if (depth === 0) return this.#pick('name', 'name', other, this.#hasUnnest ? 'tag' : 'tags[«0¦1»]', "lower('A')")
    return this.#expand(
      depth,
      'lower(#S)',
      'upper(#S)',
      'trim(#S)',
      'substr(#S, 2)',
      'substr(#S, 0, 3)',
      'substr(#S, 1, address.floor)',
      "replace(#S, 'a', #S)",
      "split_part(#S, 'a', 2)",
      "split_part(#S, ' ', -1)",
      "(#S || '/' || #S)",
      "concat(#S, '/', customer, paid)",
      'coalesce(#S, #S)',
      'nullif(#S, #S)',
      'customer::text',
      "('on ' || #T::date)",
    )
  }

  #time(depth: number): string {
    if (depth === 0) return this.#pick('o._time', 'placed', 'shipped')
    const unit = this.#pick('minute', 'hour', 'day', 'week', 'month', 'quarter', 'year')
    return this.#expand(
      depth,
      `date_trunc('${unit}', #T)`,
      'cast(#T as date)',
      '(#T::date + 2)',
      `(#T + ${minutes(90)})`,
      `(#T - ${minutes(1440)})`,
      'coalesce(#T, #T)',
    )
  }

  #condition(depth: number): string {
    if (depth === 0)
      return this.#pick('paid', '(amount > 10)', '(customer in (1, 2, 3))', "contains(tags, 'sale')", "(paid = 'true')")
    return this.#expand(
      depth,
      '(#C and #C or #C)',
      '(#C or not #C and #C)',
      '(#N #< #N)',
      '(#S #< #S)',
      '(#T #< #T)',
      '(#C = #C)',
      '(customer #< #N)',
      '(trace #< 9007199254740993)',
      `(shipped - placed #< ${minutes(1440)})`,
      "(#T::timestamp #< '2026-03-29')",
      "(placed #!between '2026-03-28 23:00:00' and '2026-03-29 00:30:00')",
      "(#S #!like '%a_')",
      "(#S #!ilike 'A%')",
      '(#N #!in (1, #N, #N))',
      '(#N #!between #N and #N)',
      '(#S is #!null)',
      '(#N isnull)',
      'starts_with(#S, #S)',
      'contains(#S, #S)',
      '#N::boolean',
    )
  }

  #column(): string {
    return this.#expand(4, '#N', '#N', '#S', '#S', '#C', '#T::timestamp', 'tags')
  }

  #from(timeBy: string, withinMinutes: number | undefined, tableKey = 'j._key::int % 4'): string {
    const join = this.#pick('join', 'left join')
    const within =
      withinMinutes === undefined
        ? ''
        : `«within ${withinMinutes}m¦and abs(epoch(o._time) - epoch(j._time)) <= ${withinMinutes * 60}»`
    const joins = {
      customers: `${join} «table ¦latest_»customers j on ${this.#pick('o.customer = j._key', `${tableKey} = address.floor`)}`,
      payments: `${join} payments j on ${this.#pick('o.id = j.order_id', 'j.order_id % 10 = customer')} ${within}`,
    }
    const unnest = this.#hasUnnest
      ? this.#pick('cross join unnest(tags) as t(tag)', 'left join unnest(tags) as t(tag) on true')
      : ''
    const orders =
      this.#random.below(6) > 0
        ? `orders o ${timeBy}`
        : `«orders o ${timeBy} since '2026-03-28 23:00'¦(from orders where _time >= '2026-03-28 23:00:00') o»`
    // Orders with a negative id only close windows.
    return `from ${orders} ${this.#joined === undefined ? '' : joins[this.#joined]} ${unnest} ${this.#expand(3, 'where o.id >= 0', 'where o.id >= 0 and #C')}`
  }

  #grouped(from: string, window: string | undefined, ...more: readonly string[]): string {
    // The raw fields have several spellings of a value, so they are grouped but not selected.
    const hidden = this.#pick<readonly string[]>([], [], ['customer'], ['shipped'], ['trace'])
    const keys = Array.from({ length: this.#random.below(3) }, () => this.#column()).concat(window ?? [])
    const aggregate = (): string =>
      this.#expand(
        3,
        'count(#S)',
        'sum(#N)',
        'avg(#N)',
        'min(#N)',
        'max(#S)',
        'min(#T)::timestamp',
        'sum(trace)::text',
        ...more,
      )
    const columns = [...keys, 'count(*)', aggregate(), aggregate()].map((column, index) => `${column} as c${index}`)
    const groupBy = [...keys.map((_, index) => this.#pick(`${index + 1}`, `c${index}`)), ...hidden].join(', ')
    // A persistent table has no row before its first record, whereas a total over no stored records has one.
    const having = this.#pick(
      groupBy === '' ? 'having count(*) > 0' : '',
      'having count(*) > 0',
      'having count(*) % 2 = 1',
      'having sum(amount) > 100',
    )
    return `select ${columns.join(', ')} ${from} ${groupBy && `group by ${groupBy}`} ${having}`
  }

  /** Returns a query over stored records. If it has `order by`, the order of all its rows is defined. */
  stored(): string {
    const from = this.#from('', this.#pick(undefined, 5, 30))
    const window = this.#pick(undefined, undefined, '«tumble(30m)¦time_bucket(interval 30 minute, o._time)»')
    if (this.#random.below(2) === 0)
      return this.#grouped(
        from,
        window,
        'count(distinct customer)',
        'count(distinct #T)',
        'count(distinct #S)',
        'sum(distinct #N)',
        'median(#N)',
        'percentile_cont(0.25) within group (order by #N)',
      )
    const order = [1, 2, 3].map((position) => `${position} ${this.#pick('', 'desc «¦nulls first»')}`).join(', ')
    const ending = this.#pick('', `order by ${order}`, `order by ${order} limit 7 offset ${this.#random.below(5)}`)
    return `select ${this.#pick('', 'distinct')} ${this.#column()} as a, ${this.#column()} as b, ${this.#column()} as c ${from} ${ending}`
  }

  /** Returns a persistent query, whose grace period covers the disorder of the data. */
  persistent(): GeneratedStatement {
    const timeBy = this.#pick('', 'time by placed')
    const from = this.#from(timeBy, this.#pick(5, 30), 'j._key::int')
    if (this.#random.below(3) === 0) {
      const select = `select ${this.#pick('*', 'o.id')}, ${this.#column()} as a, ${this.#column()} as b ${from}`
      return {
        kind: 'stream',
        select: inDialect(select, 'samsa'),
        ending: `${this.#pick('', 'partition by a')} grace 25m`,
      }
    }
    const window = this.#pick(
      undefined,
      'tumble(30m)',
      "tumble(1d, 'Europe/Copenhagen')",
      'hop(1h, 20m)',
      'session(7m)',
      'session(15m)',
    )
    // Only the times in `placed` are unique, which `first` and `last` need.
    const select = inDialect(
      this.#grouped(from, window, ...(timeBy === '' ? [] : ['first(amount)', 'last(name)'])),
      'samsa',
    )
    if (window === undefined || this.#random.below(3) > 0) return { kind: 'table', select, ending: 'grace 25m' }
    return { kind: this.#pick('stream', 'table'), select, ending: 'grace 25m emit final' }
  }
}
