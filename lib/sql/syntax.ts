/** The syntax tree of a query, and the error type that refers to a position in it. */

/** The range [at, end) of the query's text. */
export interface Span {
  readonly at: number
  readonly end: number
}

/** A token. A `name` is a quoted identifier, so it is never a keyword. */
export interface Token extends Span {
  readonly kind: 'word' | 'name' | 'text' | 'number' | 'duration' | 'sign' | 'end'
  /** The text without its quotes. */
  readonly text: string
}

/** An error in a query, with the range of text that caused it. */
export class SqlError extends Error implements Span {
  override readonly name = 'SqlError'
  readonly at: number
  readonly end: number

  constructor(message: string, { at, end }: Span = { at: 0, end: 0 }) {
    super(message)
    this.at = at
    this.end = end
  }
}

export type BinaryOperator = 'or' | 'and' | '=' | '<>' | '<' | '<=' | '>' | '>=' | '+' | '-' | '*' | '/' | '%' | '||'

/** Types that `::` and `cast` convert to. */
export type CastType = 'text' | 'number' | 'int' | 'boolean' | 'time' | 'date'

/** An expression and its position in the query. */
export type Expression = Span &
  (
    | { readonly kind: 'value'; readonly value: string | number | boolean | null }
    | { readonly kind: 'duration'; readonly ms: number }
    | { readonly kind: 'path'; readonly parts: readonly (string | number)[] }
    | { readonly kind: 'not' | 'negative'; readonly of: Expression }
    | {
        readonly kind: 'binary'
        readonly operator: BinaryOperator
        readonly left: Expression
        readonly right: Expression
      }
    | { readonly kind: 'isNull'; readonly of: Expression; readonly isNot: boolean }
    | {
        readonly kind: 'like'
        readonly of: Expression
        readonly pattern: Expression
        readonly isNot: boolean
        readonly ignoresCase: boolean
      }
    | { readonly kind: 'in'; readonly of: Expression; readonly list: readonly Expression[]; readonly isNot: boolean }
    | {
        readonly kind: 'between'
        readonly of: Expression
        readonly low: Expression
        readonly high: Expression
        readonly isNot: boolean
      }
    | {
        readonly kind: 'case'
        readonly of: Expression | undefined
        readonly branches: readonly { readonly when: Expression; readonly then: Expression }[]
        readonly otherwise: Expression | undefined
      }
    | { readonly kind: 'cast'; readonly of: Expression; readonly type: CastType }
    | {
        readonly kind: 'call'
        /** The function name in lower case. */
        readonly name: string
        /** The arguments, which are empty for `count(*)`. */
        readonly args: readonly Expression[]
        readonly isDistinct: boolean
      }
  )

/** A column of the result. */
export interface Item {
  /** The column's expression, or undefined for `*`. */
  readonly of: Expression | undefined
  readonly name: string
}

/** A topic that the query reads. */
export interface Source extends Span {
  readonly topic: string
  /** The alias, or else the topic name. */
  readonly name: string
  /** Whether the query reads only the latest value of each key. */
  readonly isTable: boolean
  /** The expression of `time by`, which replaces the timestamps of the records. */
  readonly time: Expression | undefined
}

/** A join with a further topic. */
export interface Join {
  readonly source: Source
  /** Whether rows without a match are kept. */
  readonly isLeft: boolean
  readonly left: Expression
  readonly right: Expression
  /** Maximum difference between the timestamps of joined records. */
  readonly withinMs: number | undefined
}

/** `from orders, unnest(items) as item`: a row for each element of an array. */
export interface Unnest {
  readonly of: Expression
  /** The alias of the element. */
  readonly name: string
  /** Whether rows without elements are kept. */
  readonly isLeft: boolean
}

export interface Query {
  readonly isDistinct: boolean
  readonly items: readonly Item[]
  readonly source: Source
  /** The start position as written in the query: a duration or a time. */
  readonly since: (Span & { readonly text: string }) | undefined
  readonly joins: readonly Join[]
  readonly unnests: readonly Unnest[]
  readonly where: Expression | undefined
  readonly groupBy: readonly Expression[]
  readonly having: Expression | undefined
  readonly orderBy: readonly { readonly of: Expression; readonly isDescending: boolean }[]
  readonly limit: number | undefined
  /** Number of rows to skip. */
  readonly offset: number
  /** The expression of `partition by`, which is the key of the output records. */
  readonly partitionBy: Expression | undefined
  /** How long windows and joins of a continuous query wait for out-of-order records. */
  readonly graceMs: number | undefined
  readonly emit: 'changes' | 'final' | undefined
  /** The positions of optional clauses, for error messages. */
  readonly spans: Readonly<Partial<Record<Clause, Span>>>
}

/** The first word of a clause that some kinds of query do not allow. */
export type Clause = 'distinct' | 'order' | 'limit' | 'offset' | 'emit' | 'partition'

/** A persistent query. The span covers the name of its output topic. */
export interface Statement extends Span {
  readonly kind: 'stream' | 'table'
  readonly topic: string
  readonly query: Query
}

/** Returns the topics that a query reads, in their order. */
export function sourcesOf({ source, joins }: Query): readonly Source[] {
  return [source, ...joins.map((join) => join.source)]
}

/** Whether one of the statements reads an output. */
export function isIntermediate(output: string, statements: readonly Statement[]): boolean {
  return statements.some(({ query }) => sourcesOf(query).some(({ topic }) => topic === output))
}

/** A function call. */
export type Call = Expression & { readonly kind: 'call' }

/** Returns all expressions in a part of the syntax tree, including nested expressions. */
export function expressionsIn(part: unknown): readonly Expression[] {
  if (typeof part !== 'object' || part === null) return []
  const nested = Object.values(part).flatMap(expressionsIn)
  return 'kind' in part ? [part as Expression, ...nested] : nested
}

/** Returns all function calls in a part of the syntax tree. */
export function callsIn(part: unknown): readonly Call[] {
  return expressionsIn(part).filter((expression) => expression.kind === 'call')
}

/** Returns a key that is the same for equivalent expressions, regardless of their position in the query. */
export function meaningOf(expression: Expression | readonly unknown[]): string {
  return JSON.stringify(expression, (name, value: unknown) => (name === 'at' || name === 'end' ? undefined : value))
}

/** Returns the line and column of a span, and that line with the span underlined. */
export function locate(text: string, { at, end }: Span): { readonly place: string; readonly excerpt: string } {
  const lines = text.slice(0, at).split('\n')
  const before = lines.at(-1) ?? ''
  const [rest = ''] = text.slice(at).split(/\r?\n/)
  const mark = before.replace(/[^\t]/g, ' ') + '^'.repeat(Math.max(1, Math.min(end - at, rest.length)))
  return { place: `line ${lines.length}, column ${before.length + 1}`, excerpt: `${before}${rest}\n${mark}` }
}
