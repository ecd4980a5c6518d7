/** Parses queries; the grammar is in docs/sql.md. */
import { durationOf, tokensOf } from './lexer.ts'
import {
  type BinaryOperator,
  type CastType,
  type Expression,
  type Item,
  type Join,
  type Query,
  type Source,
  type Span,
  SqlError,
  type Token,
  type Unnest,
} from './syntax.ts'
import { explainSyntaxError } from './unsupported.ts'

/** Keywords that end an expression, and cannot be an alias unless they follow `as`. */
const reserved = new Set(
  'select distinct from since left inner join table on within where group having order limit emit and or not as in is like between case when then else end asc desc'.split(
    ' ',
  ),
)

const precedence: readonly (readonly BinaryOperator[])[] = [
  ['or'],
  ['and'],
  ['=', '<>', '<', '<=', '>', '>='],
  ['||'],
  ['+', '-'],
  ['*', '/', '%'],
]
const comparisons = 2

const castTypes: Readonly<Record<string, CastType>> = {
  text: 'text',
  varchar: 'text',
  string: 'text',
  number: 'number',
  numeric: 'number',
  decimal: 'number',
  float: 'number',
  double: 'number',
  int: 'int',
  integer: 'int',
  bigint: 'int',
  boolean: 'boolean',
  bool: 'boolean',
  time: 'time',
  timestamp: 'time',
  date: 'time',
}

/** Parses a query. Throws SqlError. */
export function parseQuery(text: string): Query {
  return parse(text, (parser) => parser.query())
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

class Parser {
  readonly #text: string
  readonly #tokens: readonly Token[]
  #index = 0

  constructor(text: string, tokens: readonly Token[]) {
    this.#text = text
    this.#tokens = tokens
  }

  query(): Query {
    this.#expect('select')
    const isDistinct = this.#take('distinct')
    const items = withOwnNames(this.#list(() => this.#item()))
    this.#expect('from')
    const source = this.#source()
    let since = this.#take('since') ? this.#since() : undefined
    const unnests = this.#unnests()
    const join = this.#join()
    unnests.push(...this.#unnests())
    if (join !== undefined && ['join', 'left', 'inner'].some((word) => this.#is(word)))
      throw new SqlError('Joins of more than two topics are not supported.', this.#next)
    const where = this.#take('where') ? this.#expression() : undefined
    // Also accept `since` here, where users tend to append it to an existing query.
    since ??= this.#take('since') ? this.#since() : undefined
    const groupBy = this.#take('group') ? (this.#expect('by'), this.#list(() => this.#expression())) : []
    const having = this.#take('having') ? this.#expression() : undefined
    const orderBy = this.#take('order') ? (this.#expect('by'), this.#list(() => this.#order())) : []
    const limit = this.#take('limit') ? this.#limit() : undefined
    const offset = this.#take('offset') ? this.#limit() : 0
    const follows = this.#take('emit')
    if (follows) this.#expect('changes')
    this.#take(';')
    this.#expectEnd('the query')
    return { isDistinct, items, source, since, join, unnests, where, groupBy, having, orderBy, limit, offset, follows }
  }

  condition(): Expression {
    const condition = this.#expression()
    this.#expectEnd('the condition')
    return condition
  }

  #expectEnd(of: string): void {
    if (this.#next.kind !== 'end') throw this.#unexpected(`the end of ${of}`)
  }

  get #next(): Token {
    return this.#tokens[this.#index] as Token
  }

  get #last(): Token {
    return this.#tokens[Math.max(0, this.#index - 1)] as Token
  }

  #is(word: string): boolean {
    return this.#isFollowedBy(word)
  }

  #isFollowedBy(...words: readonly string[]): boolean {
    return words.every((word, index) => {
      const token = this.#tokens[this.#index + index]
      return (token?.kind === 'word' || token?.kind === 'sign') && token.text.toLowerCase() === word
    })
  }

  #take(word: string): boolean {
    if (!this.#is(word)) return false
    this.#index++
    return true
  }

  #expect(word: string): void {
    if (!this.#take(word)) throw this.#unexpected(`"${word}"`)
  }

  #unexpected(expected: string): SqlError {
    const { kind, text } = this.#next
    return new SqlError(`Expected ${expected}${kind === 'end' ? '' : `, not "${text}"`}.`, this.#next)
  }

  /** Creates the error for a field name that must be quoted. */
  #needsQuotes(name: string): SqlError {
    return new SqlError(`Write a field with this name in double quotes: "${name}".`, this.#next)
  }

  #list<T>(read: () => T): T[] {
    const items = [read()]
    while (this.#take(',')) items.push(read())
    return items
  }

  #item(): Item {
    if (this.#take('*')) return { of: undefined, name: '*' }
    const of = this.#expression()
    const name = this.#alias() ?? (of.kind === 'path' ? String(of.parts.at(-1)) : this.#text.slice(of.at, of.end))
    return { of, name }
  }

  #alias(): string | undefined {
    const isNamed = this.#take('as')
    const { kind, text } = this.#next
    // As an alias, the word "right" would silently turn a right join into an inner join.
    if (!isNamed && ['cross', 'right', 'full'].some((word) => this.#isFollowedBy(word, 'join'))) return undefined
    if (kind === 'name' || (kind === 'word' && (isNamed || !reserved.has(text.toLowerCase())))) {
      this.#index++
      return text
    }
    if (isNamed) throw this.#unexpected('a name')
    return undefined
  }

  #source(): Source {
    const first = this.#next
    if (!['word', 'name', 'number', 'duration'].includes(first.kind)) throw this.#unexpected('a topic')
    this.#index++
    // Join adjacent tokens, so that topic names such as page-views or web.logs need no quotes.
    let topic = first.text
    while (first.kind !== 'name' && this.#next.at === this.#last.end && /^[\w.-]+$/.test(this.#next.text)) {
      topic += this.#next.text
      this.#index++
    }
    const { end } = this.#last
    return { topic, name: this.#alias() ?? topic, at: first.at, end }
  }

  #since(): Span & { readonly text: string } {
    const first = this.#next
    if (first.kind === 'text' || first.kind === 'duration') {
      this.#index++
      return first
    }
    // An unquoted time, such as 2026-12-18T10:00, extends to the next space.
    const text = /^[\d:.TZ+-]+/i.exec(this.#text.slice(first.at))?.[0]
    if (text === undefined) throw this.#unexpected(`a duration or time, such as 1d or '2026-12-18 10:00'`)
    const end = first.at + text.length
    while (this.#next.at < end) this.#index++
    return { text, at: first.at, end }
  }

  #unnests(): Unnest[] {
    const unnests: Unnest[] = []
    for (;;) {
      const isLeft = this.#isFollowedBy('left', 'join', 'unnest', '(')
      const isInner = ['inner', 'cross'].some((kind) => this.#isFollowedBy(kind, 'join', 'unnest', '('))
      const hasCondition = !this.#isFollowedBy(',') && !this.#is('cross')
      if (isLeft || isInner) this.#index += 2
      else if (this.#isFollowedBy('join', 'unnest', '(') || this.#is(',')) this.#index++
      else return unnests
      if (!this.#take('unnest'))
        throw new SqlError('A list of topics is not supported. Write "from a join b on a.id = b.id".', this.#next)
      this.#expect('(')
      const of = this.#expression()
      this.#expect(')')
      unnests.push({ of, name: this.#elementName(), isLeft })
      if (hasCondition) for (const word of ['on', 'true']) this.#expect(word)
    }
  }

  /** Parses the alias of an `unnest`: either `item`, or PostgreSQL's `t(item)`. */
  #elementName(): string {
    const name = this.#alias() ?? 'unnest'
    if (!this.#take('(')) return name
    const { kind, text } = this.#next
    if (kind !== 'word' && kind !== 'name') throw this.#unexpected('a name')
    this.#index++
    this.#expect(')')
    return text
  }

  #join(): Join | undefined {
    const isLeft = this.#take('left')
    this.#take(isLeft ? 'outer' : 'inner')
    if (!this.#take('join')) {
      if (isLeft) throw this.#unexpected('"join"')
      return undefined
    }
    const isTable = this.#take('table')
    const source = this.#source()
    this.#expect('on')
    const condition = this.#expression()
    if (condition.kind !== 'binary' || condition.operator !== '=')
      throw new SqlError('A join needs a single equality condition, such as orders.customer = customers.id.', condition)
    const withinMs = this.#take('within') ? this.#duration() : undefined
    return { source, isTable, isLeft, left: condition.left, right: condition.right, withinMs }
  }

  #duration(): number {
    if (this.#next.kind !== 'duration') throw this.#unexpected('a duration, such as 10m')
    this.#index++
    return durationOf(this.#last)
  }

  #order(): Query['orderBy'][number] {
    const of = this.#expression()
    const isDescending = this.#take('desc')
    if (!isDescending) this.#take('asc')
    return { of, isDescending }
  }

  #limit(): number {
    if (!/^\d+$/.test(this.#next.text)) throw this.#unexpected('a number')
    this.#index++
    return Number(this.#last.text)
  }

  #expression(level = 0): Expression {
    const operators = precedence[level]
    if (operators === undefined) return this.#unary()
    if (level === comparisons && this.#is('not')) return this.#not()
    let left = this.#expression(level + 1)
    for (;;) {
      if (level === comparisons) left = this.#tests(left)
      const operator = operators.find((candidate) => this.#take(candidate) || (candidate === '<>' && this.#take('!=')))
      if (operator === undefined) return left
      const right = this.#expression(level + 1)
      left = { kind: 'binary', operator, left, right, at: left.at, end: right.end }
    }
  }

  #not(): Expression {
    const { at } = this.#next
    this.#index++
    const of = this.#expression(comparisons)
    return { kind: 'not', of, at, end: of.end }
  }

  /** Parses an optional predicate after a value: `is null`, `like`, `in` or `between`. */
  #tests(of: Expression): Expression {
    const { at } = of
    if (this.#take('is')) {
      const isNot = this.#take('not')
      this.#expect('null')
      return { kind: 'isNull', of, isNot, at, end: this.#last.end }
    }
    const isNot = this.#take('not')
    const ignoresCase = this.#isLike('ilike')
    if (ignoresCase || this.#is('like')) {
      this.#index++
      const pattern = this.#expression(comparisons + 1)
      return { kind: 'like', of, pattern, isNot, ignoresCase, at, end: pattern.end }
    }
    if (this.#take('in')) {
      this.#expect('(')
      const list = this.#list(() => this.#expression())
      this.#expect(')')
      return { kind: 'in', of, list, isNot, at, end: this.#last.end }
    }
    if (this.#take('between')) {
      const low = this.#expression(comparisons + 1)
      this.#expect('and')
      const high = this.#expression(comparisons + 1)
      return { kind: 'between', of, low, high, isNot, at, end: high.end }
    }
    if (isNot) throw this.#unexpected('"like", "in" or "between"')
    return of
  }

  /** Returns whether the next word is used as an operator. It is not reserved, so it could also be a field name. */
  #isLike(word: string): boolean {
    const after = this.#tokens[this.#index + 1]?.kind
    return this.#is(word) && (after === 'text' || after === 'word' || after === 'name')
  }

  #unary(): Expression {
    const { at } = this.#next
    if (this.#take('-')) {
      const of = this.#unary()
      return { kind: 'negative', of, at, end: of.end }
    }
    let value = this.#primary()
    while (this.#take('::')) value = { kind: 'cast', of: value, type: this.#castType(), at, end: this.#last.end }
    return value
  }

  #castType(): CastType {
    const type = castTypes[this.#next.text.toLowerCase()]
    if (type === undefined) throw this.#unexpected('a type: text, number, int, boolean or time')
    this.#index++
    return type
  }

  #primary(): Expression {
    const token = this.#next
    const { kind, text, at, end } = token
    const word = kind === 'word' ? text.toLowerCase() : ''
    if (kind === 'sign' && text === '(') return this.#inParentheses()
    if (kind === 'sign' || kind === 'end') throw this.#unexpected('a value')
    if (reserved.has(word) && word !== 'case' && word !== 'left') throw this.#needsQuotes(text)
    this.#index++
    if (kind === 'number' && this.#next.kind === 'word' && this.#next.at === end)
      throw this.#needsQuotes(text + this.#next.text)
    if (kind === 'text') return { kind: 'value', value: text, at, end }
    // A number that a double would round is kept as a string, which is converted exactly where it is used.
    const isLong = /^\d{16,}$/.test(text) || (text.length > 16 && String(Number(text)) !== text)
    if (kind === 'number') return { kind: 'value', value: isLong ? text : Number(text), at, end }
    if (kind === 'duration') return { kind: 'duration', ms: durationOf(token), at, end }
    if (word === 'null') return { kind: 'value', value: null, at, end }
    if (word === 'true' || word === 'false') return { kind: 'value', value: word === 'true', at, end }
    if (word === 'case') return this.#case(at)
    if (kind === 'word' && this.#is('(')) return this.#call(word, at)
    return this.#path(text, at)
  }

  #inParentheses(): Expression {
    const { at } = this.#next
    this.#index++
    const of = this.#expression()
    this.#expect(')')
    return { ...of, at, end: this.#last.end }
  }

  #case(start: number): Expression {
    const of = this.#is('when') ? undefined : this.#expression()
    const branches: { when: Expression; then: Expression }[] = []
    while (this.#take('when')) {
      const when = this.#expression()
      this.#expect('then')
      branches.push({ when, then: this.#expression() })
    }
    if (branches.length === 0) throw this.#unexpected('"when"')
    const otherwise = this.#take('else') ? this.#expression() : undefined
    this.#expect('end')
    return { kind: 'case', of, branches, otherwise, at: start, end: this.#last.end }
  }

  #call(name: string, start: number): Expression {
    this.#expect('(')
    const isDistinct = this.#take('distinct')
    if (name === 'cast') {
      const of = this.#expression()
      this.#expect('as')
      const type = this.#castType()
      this.#expect(')')
      return { kind: 'cast', of, type, at: start, end: this.#last.end }
    }
    const args = this.#take('*') || this.#is(')') ? [] : this.#list(() => this.#expression())
    this.#expect(')')
    if (name === 'percentile_cont') {
      for (const word of ['within', 'group', '(', 'order', 'by']) this.#expect(word)
      args.unshift(this.#expression())
      this.#expect(')')
    }
    return { kind: 'call', name, args, isDistinct, at: start, end: this.#last.end }
  }

  #restOfHeader(): string {
    const { end: start } = this.#last
    while (this.#next.at === this.#last.end && (this.#is('-') || /^[\p{L}\p{N}_]+$/u.test(this.#next.text)))
      this.#index++
    return this.#text.slice(start, this.#last.end)
  }

  #path(first: string, start: number): Expression {
    const parts: (string | number)[] = [first]
    for (;;) {
      if (this.#take('.')) {
        const { kind, text } = this.#next
        if (kind !== 'word' && kind !== 'name') throw this.#unexpected('the name of a field')
        this.#index++
        // Allow hyphens in a header name such as trace-id. It cannot be a subtraction, because header values are
        // strings.
        parts.push(first.toLowerCase() === '_headers' && kind === 'word' ? text + this.#restOfHeader() : text)
      } else if (this.#take('[')) {
        const { kind, text } = this.#next
        if (kind !== 'number' && kind !== 'text') throw this.#unexpected('an index or a name')
        this.#index++
        parts.push(kind === 'number' ? Number(text) : text)
        this.#expect(']')
      } else return { kind: 'path', parts, at: start, end: this.#last.end }
    }
  }
}
