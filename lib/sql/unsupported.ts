/** Recognizes common SQL that Samsa does not support, so that an error can name the construct and an alternative. */
import { SqlError, type Token } from './syntax.ts'

const toUnnest = 'Write "from TOPIC, unnest(tags) as tag", and compare with tag.'
const toPath = 'Write a path such as customer.address.city or items[0].'
const toLike = 'Use "like", "ilike", starts_with or contains.'
const toTruncation = "Use date_trunc, as in date_trunc('hour', _time)."

/**
 * The constructs, as patterns for a sequence of tokens that each end with a space. In a pattern, ' stands for a string,
 * " for a quoted name, and # for a number.
 */
const constructs: readonly (readonly [RegExp, string])[] = [
  [/^\( (select|with) /, 'Subqueries are not supported.'],
  [/^with \S+ (\S+ )?(as|\() /, 'Common table expressions ("with") are not supported.'],
  [/^(union|intersect|except) (all |distinct )?(\( )?select /, '"$1" is not supported. Run each query separately.'],
  [/^\) over /, `Window functions with "over" are not supported. For time windows, group by tumble, hop or session.`],
  [/^\) filter \( /, '"filter (where …)" is not supported. Write count(case when CONDITION then 1 end).'],
  [/^interval ['#] /, '"interval" is not supported. Write a duration such as 90s, 10m, 1h or 3d, without quotes.'],
  [/^(date|time|timestamp|timestamptz) ' /, `A "$1" literal is not supported. Write '2026-12-18 10:00'::time.`],
  [/^(extract) \( /, `"$1" is not supported. ${toTruncation}`],
  [/^at time zone /, `"at time zone" is not supported. Pass the zone to date_trunc or tumble.`],
  [/^- > /, `The JSON operators -> and ->> are not supported. ${toPath}`],
  [/^(any|all|some) \( /, `"$1(…)" is not supported. ${toUnnest}`],
  [/^array \[ /, 'Array literals are not supported. To compare with several values, write "in (1, 2)".'],
  [/^(similar to|regexp|rlike) /, `"$1" is not supported. ${toLike}`],
  [/^is (not )?(distinct|true|false) /, '"is $2" is not supported. Use "=", together with coalesce or "is null".'],
  [/^= = /, 'The operator == is not supported. Write a single "=".'],
  [
    /^(right outer|full outer|right|full|outer|natural|cross|anti|semi|asof|asof left|positional) join (?!unnest )/,
    '"$1 join" is not supported. Use "join" or "left join" with an "on" condition.',
  ],
  [/^using \( /, '"using" is not supported. Write "on a.id = b.id".'],
  [/^distinct on /, '"distinct on" is not supported. Use "group by" with first or last.'],
  [/^(top) # |^(fetch) (first|next) /, '"$1$2" is not supported. Write "limit 10" at the end of the query.'],
  [/^nulls (first|last) /, '"nulls $1" is not supported. Sort by "COLUMN is null" first.'],
  [/^window (tumbling|hopping|session) /, 'A "window" clause is not supported. Group by tumble, hop or session.'],
  [
    /^(substring|trim|position|overlay) \( \S+ (\S+ )?(from|in|placing) /,
    'Keywords in the arguments of "$1" are not supported. Separate the arguments with commas.',
  ],
  [/^\. \* /, '"NAME.*" is not supported. Write "*", or list the columns.'],
]

/** The parser notices a construct at most this many tokens after its start. */
const maxDelay = 4

/** Returns an error for an unsupported construct that starts at one of the tokens from `first` to `last`. */
function unsupportedAt(tokens: readonly Token[], first: number, last: number): SqlError | undefined {
  const symbols: Partial<Record<Token['kind'], string>> = { text: "'", name: '"', number: '#' }
  for (let index = Math.max(0, first); index <= last; index++) {
    const following = tokens.slice(index, index + 6)
    const text = following.map(({ kind, text: word }) => `${symbols[kind] ?? word.toLowerCase()} `).join('')
    for (const [pattern, message] of constructs) {
      const [match] = pattern.exec(text) ?? []
      if (match === undefined) continue
      const matched = following.slice(0, match.split(' ').length - 1)
      const span = { at: matched[0]?.at ?? 0, end: matched.at(-1)?.end ?? 0 }
      return new SqlError(
        message.replace(/\$(\d)/g, (_, group: string) => pattern.exec(text)?.[Number(group)] ?? ''),
        span,
      )
    }
  }
  return undefined
}

/** Replaces a syntax error with an error that names the construct, if an unsupported construct has caused it. */
export function explainSyntaxError(error: SqlError, tokens: readonly Token[]): SqlError {
  const index = tokens.findIndex(({ at }) => at >= error.at)
  const word = tokens[0]?.text.toLowerCase() ?? ''
  if (index === 0 && word === 'create')
    return new SqlError('Save "create" statements in a .sql file, and start it with "samsa stream run FILE".', error)
  if (index === 0 && /^(insert|update|delete|drop|alter|truncate|explain|describe)$/.test(word))
    return new SqlError(`"${word}" statements are not supported. Only "select" and "show tables" are.`, error)
  return unsupportedAt(tokens, index - maxDelay, index) ?? error
}

/** Explanations for operators that are not tokens. */
export const unsupportedOperators: readonly (readonly [RegExp, string])[] = [
  [/^!?~/, `Regular expressions are not supported. ${toLike}`],
  [/^(@>|\?)/, `Containment operators are not supported. ${toUnnest}`],
  [/^#>/, `The JSON operators #> and #>> are not supported. ${toPath}`],
  [/^&&/, 'The operator && is not supported. Write "and".'],
]

const functionAdvice: readonly (readonly [RegExp, string])[] = [
  [/^(any|all|some|array_contains)$/, toUnnest],
  [/^(jsonb?_(extract|value|query).*|get_json_object|extractjsonfield)$/, toPath],
  [/^regexp_/, toLike],
  [/^(date_part|date|year|month|day|hour|minute)$/, toTruncation],
  [
    /^(to_char|date_format|strftime|format_date|timestamptostring)$/,
    "Write format_timestamp(_time, 'yyyy-MM-dd HH:mm').",
  ],
  [/^(to_date|strptime|parse_date|stringtotimestamp)$/, "Write parse_timestamp(day, 'dd.MM.yyyy')."],
  [/^(if|iif)$/, 'Write "case when CONDITION then A else B end".'],
  [/^(rollup|cube)$/, 'Run one query for each grouping.'],
]

/** Returns what to use instead of a function of another SQL dialect, or undefined if the name is not known. */
export function functionAlternative(name: string): string | undefined {
  return functionAdvice.find(([pattern]) => pattern.test(name))?.[1]
}
