/** Parses expressions. */
import { durationOf } from './lexer.ts'
import { type BinaryOperator, type CastType, type Expression, SqlError, type Token } from './syntax.ts'

/** Keywords that end an expression, and cannot be an alias unless they follow `as`. */
export const reserved: ReadonlySet<string> = new Set(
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
  timestamptz: 'time',
  date: 'date',
}

/** A recursive descent parser for expressions, which the parser for queries extends. */
export class ExpressionParser {
  protected readonly text: string
  protected readonly tokens: readonly Token[]
  protected index = 0

  constructor(text: string, tokens: readonly Token[]) {
    this.text = text
    this.tokens = tokens
  }

  condition(): Expression {
    const condition = this.expression()
    this.expectEnd('the condition')
    return condition
  }

  protected expectEnd(of: string): void {
    if (this.next.kind !== 'end') throw this.unexpected(`the end of ${of}`)
  }

  protected get next(): Token {
    return this.tokens[this.index] as Token
  }

  protected get last(): Token {
    return this.tokens[Math.max(0, this.index - 1)] as Token
  }

  protected is(word: string): boolean {
    return this.isFollowedBy(word)
  }

  protected isFollowedBy(...words: readonly string[]): boolean {
    return words.every((word, index) => {
      const token = this.tokens[this.index + index]
      return (token?.kind === 'word' || token?.kind === 'sign') && token.text.toLowerCase() === word
    })
  }

  protected take(word: string): boolean {
    if (!this.is(word)) return false
    this.index++
    return true
  }

  protected expect(word: string): void {
    if (!this.take(word)) throw this.unexpected(`"${word}"`)
  }

  protected unexpected(expected: string): SqlError {
    const { kind, text } = this.next
    return new SqlError(`Expected ${expected}${kind === 'end' ? '' : `, not "${text}"`}.`, this.next)
  }

  /** Creates the error for a field name that must be quoted. */
  #needsQuotes(name: string): SqlError {
    return new SqlError(`Write a field with this name in double quotes: "${name}".`, this.next)
  }

  protected list<T>(read: () => T): T[] {
    const items = [read()]
    while (this.take(',')) items.push(read())
    return items
  }

  protected expression(level = 0): Expression {
    const operators = precedence[level]
    if (operators === undefined) return this.#unary()
    if (level === comparisons && this.is('not')) return this.#not()
    let left = this.expression(level + 1)
    for (;;) {
      if (level === comparisons) left = this.#tests(left)
      const operator = operators.find((candidate) => this.take(candidate) || (candidate === '<>' && this.take('!=')))
      if (operator === undefined) return left
      const right = this.expression(level + 1)
      left = { kind: 'binary', operator, left, right, at: left.at, end: right.end }
    }
  }

  #not(): Expression {
    const { at } = this.next
    this.index++
    const of = this.expression(comparisons)
    return { kind: 'not', of, at, end: of.end }
  }

  /** Parses an optional predicate after a value: `is null`, `like`, `in` or `between`. */
  #tests(of: Expression): Expression {
    const { at } = of
    if (this.take('isnull') || this.take('notnull'))
      return { kind: 'isNull', of, isNot: this.last.text.toLowerCase() === 'notnull', at, end: this.last.end }
    if (this.take('is')) {
      const isNot = this.take('not')
      this.expect('null')
      return { kind: 'isNull', of, isNot, at, end: this.last.end }
    }
    const isNot = this.take('not')
    const ignoresCase = this.#isLike('ilike')
    if (ignoresCase || this.is('like')) {
      this.index++
      const pattern = this.expression(comparisons + 1)
      return { kind: 'like', of, pattern, isNot, ignoresCase, at, end: pattern.end }
    }
    if (this.take('in')) {
      this.expect('(')
      const list = this.list(() => this.expression())
      this.expect(')')
      return { kind: 'in', of, list, isNot, at, end: this.last.end }
    }
    if (this.take('between')) {
      const low = this.expression(comparisons + 1)
      this.expect('and')
      const high = this.expression(comparisons + 1)
      return { kind: 'between', of, low, high, isNot, at, end: high.end }
    }
    if (isNot) throw this.unexpected('"like", "in" or "between"')
    return of
  }

  /** Returns whether the next word is used as an operator. It is not reserved, so it could also be a field name. */
  #isLike(word: string): boolean {
    const after = this.tokens[this.index + 1]?.kind
    return this.is(word) && (after === 'text' || after === 'word' || after === 'name')
  }

  #unary(): Expression {
    const { at } = this.next
    if (this.take('-')) {
      const of = this.#unary()
      return { kind: 'negative', of, at, end: of.end }
    }
    let value = this.#primary()
    while (this.take('::')) value = { kind: 'cast', of: value, type: this.#castType(), at, end: this.last.end }
    return value
  }

  #castType(): CastType {
    const name = this.next.text.toLowerCase()
    const type = Object.hasOwn(castTypes, name) ? castTypes[name] : undefined
    if (type === undefined) throw this.unexpected('a type: text, number, int, boolean, time or date')
    this.index++
    return type
  }

  #primary(): Expression {
    const token = this.next
    const { kind, text, at, end } = token
    const word = kind === 'word' ? text.toLowerCase() : ''
    if (kind === 'sign' && text === '(') return this.#inParentheses()
    if (kind === 'sign' || kind === 'end') throw this.unexpected('a value')
    if (reserved.has(word) && word !== 'case' && word !== 'left') throw this.#needsQuotes(text)
    this.index++
    if (kind === 'number' && this.next.kind === 'word' && this.next.at === end)
      throw this.#needsQuotes(text + this.next.text)
    if (kind === 'text') return { kind: 'value', value: text, at, end }
    // A number that a double would round is kept as a string, which is converted exactly where it is used.
    const isLong = /^\d{16,}$/.test(text) || (text.length > 16 && String(Number(text)) !== text)
    if (kind === 'number') return { kind: 'value', value: isLong ? text : Number(text), at, end }
    if (kind === 'duration') return { kind: 'duration', ms: durationOf(token), at, end }
    if (word === 'null') return { kind: 'value', value: null, at, end }
    if (word === 'true' || word === 'false') return { kind: 'value', value: word === 'true', at, end }
    if (word === 'case') return this.#case(at)
    if (kind === 'word' && this.is('(')) return this.#call(word, at)
    return this.#path(text, at)
  }

  #inParentheses(): Expression {
    const { at } = this.next
    this.index++
    const of = this.expression()
    this.expect(')')
    return { ...of, at, end: this.last.end }
  }

  #case(start: number): Expression {
    const of = this.is('when') ? undefined : this.expression()
    const branches: { when: Expression; then: Expression }[] = []
    while (this.take('when')) {
      const when = this.expression()
      this.expect('then')
      branches.push({ when, then: this.expression() })
    }
    if (branches.length === 0) throw this.unexpected('"when"')
    const otherwise = this.take('else') ? this.expression() : undefined
    this.expect('end')
    return { kind: 'case', of, branches, otherwise, at: start, end: this.last.end }
  }

  #call(name: string, start: number): Expression {
    this.expect('(')
    const isDistinct = this.take('distinct')
    if (name === 'cast') {
      const of = this.expression()
      this.expect('as')
      const type = this.#castType()
      this.expect(')')
      return { kind: 'cast', of, type, at: start, end: this.last.end }
    }
    const args = this.take('*') || this.is(')') ? [] : this.list(() => this.expression())
    this.expect(')')
    if (name === 'percentile_cont') {
      for (const word of ['within', 'group', '(', 'order', 'by']) this.expect(word)
      args.unshift(this.expression())
      this.expect(')')
    }
    return { kind: 'call', name, args, isDistinct, at: start, end: this.last.end }
  }

  #restOfHeader(): string {
    const { end: start } = this.last
    while (this.next.at === this.last.end && (this.is('-') || /^[\p{L}\p{N}_]+$/u.test(this.next.text))) this.index++
    return this.text.slice(start, this.last.end)
  }

  #path(first: string, start: number): Expression {
    const parts: (string | number)[] = [first]
    for (;;) {
      if (this.take('.')) {
        const { kind, text } = this.next
        if (kind !== 'word' && kind !== 'name') throw this.unexpected('the name of a field')
        this.index++
        // Allow hyphens in a header name such as trace-id. It cannot be a subtraction, because header values are
        // strings.
        parts.push(first.toLowerCase() === '_headers' && kind === 'word' ? text + this.#restOfHeader() : text)
      } else if (this.take('[')) {
        const { kind, text } = this.next
        if (kind !== 'number' && kind !== 'text') throw this.unexpected('an index or a name')
        this.index++
        parts.push(kind === 'number' ? Number(text) : text)
        this.expect(']')
      } else return { kind: 'path', parts, at: start, end: this.last.end }
    }
  }
}
