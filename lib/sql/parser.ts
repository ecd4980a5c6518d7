/** Parses queries; the grammar is in docs/develop/sql.md. */
import { ExpressionParser, reserved } from './expression-parser.ts'
import { durationOf, tokensOf } from './lexer.ts'
import {
  type Clause,
  type Expression,
  type Item,
  type Join,
  type Query,
  type Source,
  type Span,
  SqlError,
  type Statement,
  type Unnest,
} from './syntax.ts'
import { explainSyntaxError } from './unsupported.ts'

/** The kinds of join that are not supported. As an alias, such a word would silently make the join an inner join. */
const otherJoins = ['cross', 'right', 'full', 'outer', 'natural', 'anti', 'semi', 'asof', 'positional']

/** Parses a query. Throws SqlError. */
export function parseQuery(text: string): Query {
  return parse(text, (parser) => parser.query())
}

/** Parses the statements of a `.sql` file. Throws SqlError. */
export function parseStatements(text: string): readonly Statement[] {
  return parse(text, (parser) => parser.statements())
}

/** Parses the condition of a `where` clause. Throws SqlError. */
export function parseCondition(text: string): Expression {
  return parse(text, (parser) => parser.condition())
}

function parse<T>(text: string, read: (parser: Parser) => T): T {
  const tokens = tokensOf(text)
  try {
    return read(new Parser(text, tokens))
  } catch (error) {
    throw error instanceof SqlError ? explainSyntaxError(error, tokens) : error
  }
}

/** Gives columns such as `a.id` and `b.id` their qualified names, because column names in a row must be unique. */
function withOwnNames(items: readonly Item[]): readonly Item[] {
  return items.map((item) => {
    const { of, name } = item
    const isShared = items.some((other) => other !== item && other.name === name)
    return isShared && of?.kind === 'path' && of.parts.at(-1) === name ? { of, name: of.parts.join('.') } : item
  })
}

class Parser extends ExpressionParser {
  #spans: Partial<Record<Clause, Span>> = {}

  query(): Query {
    const query = this.#select()
    this.take(';')
    this.expectEnd('the query')
    return query
  }

  statements(): readonly Statement[] {
    const statements: Statement[] = []
    do {
      if (!this.take('create')) throw this.unexpected('"create stream NAME as" or "create table NAME as"')
      const kind = (['stream', 'table'] as const).find((word) => this.take(word))
      if (kind === undefined) throw this.unexpected('"stream" or "table"')
      const name = this.#topic()
      if (this.is('(') || this.is('with'))
        throw new SqlError('Topics and columns need no declaration. Write "as select …" after the name.', this.next)
      this.expect('as')
      statements.push({ kind, ...name, query: this.#select() })
      if (this.next.kind !== 'end') this.expect(';')
    } while (this.next.kind !== 'end')
    return statements
  }

  /** Takes the first word of a clause, and remembers its position. */
  #clause(word: Clause): boolean {
    if (this.is(word)) this.#spans[word] = { at: this.next.at, end: this.next.end }
    return this.take(word)
  }

  /** Takes a word that is not reserved, if a separate name follows it. */
  #takeBeforeName(word: string): boolean {
    const after = this.tokens[this.index + 1]
    if (after === undefined || after.kind === 'sign' || after.kind === 'end') return false
    const isPartOfName = /[-.]/.test(this.text[after.end] ?? '')
    return (after.kind !== 'word' || isPartOfName || !reserved.has(after.text.toLowerCase())) && this.take(word)
  }

  #select(): Query {
    this.#spans = {}
    this.expect('select')
    const isDistinct = !this.#takeBeforeName('all') && this.#clause('distinct')
    const items = withOwnNames(this.list(() => this.#item()))
    this.expect('from')
    const source = this.#source(this.#takeBeforeName('table'))
    let since = this.take('since') ? this.#since() : undefined
    const unnests = this.#unnests()
    const joins: Join[] = []
    let graceMs: number | undefined
    for (let join = this.#join(); join !== undefined; join = this.#join()) {
      joins.push(join)
      graceMs ??= this.#grace()
      unnests.push(...this.#unnests())
    }
    graceMs ??= this.#grace()
    unnests.push(...this.#unnests())
    const where = this.take('where') ? this.expression() : undefined
    // Also accept `since` here, where users tend to append it to an existing query.
    since ??= this.take('since') ? this.#since() : undefined
    const groupBy = this.take('group') ? (this.expect('by'), this.list(() => this.expression())) : []
    graceMs ??= this.#grace()
    const having = this.take('having') ? this.expression() : undefined
    const partitionBy = this.#clause('partition') ? (this.expect('by'), this.expression()) : undefined
    graceMs ??= this.#grace()
    const orderBy = this.#clause('order') ? (this.expect('by'), this.list(() => this.#order())) : []
    // ksqlDB has `emit` before `limit`.
    let emit = this.#emit()
    const limit = this.#clause('limit') ? this.#limit() : undefined
    const offset = this.#clause('offset') ? this.#limit() : 0
    emit ??= this.#emit()
    const output = { partitionBy, graceMs, orderBy, limit, offset, emit }
    return { isDistinct, items, source, since, joins, unnests, where, groupBy, having, ...output, spans: this.#spans }
  }

  #grace(): number | undefined {
    return this.take('grace') ? this.#duration() : undefined
  }

  #emit(): Query['emit'] {
    if (!this.#clause('emit')) return undefined
    const emit = (['changes', 'final'] as const).find((word) => this.take(word))
    if (emit === undefined) throw this.unexpected('"changes" or "final"')
    return emit
  }

  #item(): Item {
    if (this.take('*')) return { of: undefined, name: '*' }
    const of = this.expression()
    const name = this.#alias() ?? (of.kind === 'path' ? String(of.parts.at(-1)) : this.text.slice(of.at, of.end))
    return { of, name }
  }

  #alias(): string | undefined {
    const isNamed = this.take('as')
    const { kind, text } = this.next
    if (!isNamed && this.#isAtClause()) return undefined
    if (kind === 'name' || (kind === 'word' && (isNamed || !reserved.has(text.toLowerCase())))) {
      this.index++
      return text
    }
    if (isNamed) throw this.unexpected('a name')
    return undefined
  }

  /** Whether the next word starts a clause, although the word is not reserved. */
  #isAtClause(): boolean {
    const after = this.tokens[this.index + 1]?.kind
    return (
      otherJoins.some((word) => this.isFollowedBy(word, 'join')) ||
      ['asof', 'natural'].some((word) => this.isFollowedBy(word, 'left') || this.isFollowedBy(word, 'inner')) ||
      ['time', 'partition'].some((word) => this.isFollowedBy(word, 'by')) ||
      (this.is('grace') && after === 'duration') ||
      (this.is('offset') && after === 'number')
    )
  }

  #source(isTable: boolean): Source {
    const named = this.#topic()
    const name = this.#alias() ?? named.topic
    const time = this.take('time') ? (this.expect('by'), this.expression()) : undefined
    if (isTable && time !== undefined)
      throw new SqlError('A table cannot use "time by", because its tombstones have no fields.', time)
    return { ...named, name, isTable, time }
  }

  #topic(): Span & { readonly topic: string } {
    const first = this.next
    if (!['word', 'name', 'number', 'duration'].includes(first.kind)) throw this.unexpected('a topic')
    this.index++
    // Join adjacent tokens, so that topic names such as page-views or web.logs need no quotes.
    let topic = first.text
    while (first.kind !== 'name' && this.next.at === this.last.end && /^[\w.-]+$/.test(this.next.text)) {
      topic += this.next.text
      this.index++
    }
    const { end } = this.last
    return { topic, at: first.at, end }
  }

  #since(): Span & { readonly text: string } {
    const first = this.next
    if (first.kind === 'text' || first.kind === 'duration') {
      this.index++
      return first
    }
    // An unquoted time, such as 2026-12-18T10:00, extends to the next space.
    const text = /^[\d:.TZ+-]+/i.exec(this.text.slice(first.at))?.[0]
    if (text === undefined) throw this.unexpected(`a duration or time, such as 1d or '2026-12-18 10:00'`)
    const end = first.at + text.length
    while (this.next.at < end) this.index++
    return { text, at: first.at, end }
  }

  #unnests(): Unnest[] {
    const unnests: Unnest[] = []
    for (;;) {
      const isLeft = this.isFollowedBy('left', 'join', 'unnest', '(')
      const isInner = ['inner', 'cross'].some((kind) => this.isFollowedBy(kind, 'join', 'unnest', '('))
      const hasCondition = !this.isFollowedBy(',') && !this.is('cross')
      if (isLeft || isInner) this.index += 2
      else if (this.isFollowedBy('join', 'unnest', '(') || this.is(',')) this.index++
      else return unnests
      if (!this.take('unnest'))
        throw new SqlError('A list of topics is not supported. Write "from a join b on a.id = b.id".', this.next)
      this.expect('(')
      const of = this.expression()
      this.expect(')')
      unnests.push({ of, name: this.#elementName(), isLeft })
      if (hasCondition) for (const word of ['on', 'true']) this.expect(word)
    }
  }

  /** Parses the alias of an `unnest`: either `item`, or PostgreSQL's `t(item)`. */
  #elementName(): string {
    const name = this.#alias() ?? 'unnest'
    if (!this.take('(')) return name
    const { kind, text } = this.next
    if (kind !== 'word' && kind !== 'name') throw this.unexpected('a name')
    this.index++
    this.expect(')')
    return text
  }

  #join(): Join | undefined {
    const isLeft = this.take('left')
    this.take(isLeft ? 'outer' : 'inner')
    if (!this.take('join')) {
      if (isLeft) throw this.unexpected('"join"')
      return undefined
    }
    const source = this.#source(this.tokens[this.index + 1]?.kind !== 'sign' && this.take('table'))
    this.expect('on')
    const condition = this.expression()
    if (condition.kind !== 'binary' || condition.operator !== '=')
      throw new SqlError(
        'This join condition is not supported. Write a single equality, such as orders.customer = customers.id.',
        condition,
      )
    const withinMs = this.take('within') ? this.#duration() : undefined
    return { source, isLeft, left: condition.left, right: condition.right, withinMs }
  }

  #duration(): number {
    if (this.next.kind !== 'duration') throw this.unexpected('a duration, such as 10m')
    this.index++
    return durationOf(this.last)
  }

  #order(): Query['orderBy'][number] {
    const of = this.expression()
    const isDescending = this.take('desc')
    if (!isDescending) this.take('asc')
    return { of, isDescending }
  }

  #limit(): number {
    if (!/^\d+$/.test(this.next.text)) throw this.unexpected('a number')
    this.index++
    return Number(this.last.text)
  }
}
