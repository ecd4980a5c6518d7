/**
 * Estimates the program size of a regular expression before it is compiled. re2js reports the size only after
 * compiling, which is too late: it copies repeated parts, so a 4 KB pattern can take many seconds and hundreds of
 * megabytes. It also case-folds each character in a class. One pass over the pattern estimates both costs.
 */

/** The estimated cost of compiling a pattern, measured in instructions. It is never much below the true size. */
export interface PatternSize {
  /** The number of program instructions. A repeated subexpression counts once per repetition. */
  readonly instructions: number
  /** The cost of parsing character classes, counted once per class in the pattern. */
  readonly classes: number
}

/** Unicode classes such as \pL have thousands of ranges. */
const unicodeClass = 200
/**
 * The number of characters that can be case-folded in the time of one instruction, and the last code point that has a
 * case variant.
 */
const foldedPerInstruction = 64
const lastFolded = 0x1e943

/** Estimates the size of a pattern. It does not validate the pattern, so an invalid pattern also gets an estimate. */
export function patternSize(pattern: string): PatternSize {
  const estimator = new SizeEstimator(pattern)
  estimator.all()
  return estimator
}

/** Matches a group that only sets flags. It has no instruction and cannot be repeated. */
const flags = /\(\?[a-zA-Z-]*\)/y
/** A named group starts with `?P<` or `?<`; any other `?` makes it non-capturing. */
const group = /\((?:(\?)(P?<[^>]*>|[a-zA-Z-]*:?))?/y
const repetition = /\{(\d{1,4})(?:(,)(\d{0,4}))?\}/y
const quoted = /\\Q(.*?)(?:\\E|$)/suy
const unicodeName = /\\[pP](?:\{[^}]*\}|.)?/suy
const escape = /\\(?:x\{([0-9a-fA-F]+)\}|x([0-9a-fA-F]{2})|.|$)/suy

class SizeEstimator implements PatternSize {
  instructions = 0
  classes = 0
  readonly #text: string
  #at = 0
  /** The size of the last atom, which a following quantifier would repeat. */
  #last = 0
  /** The open groups, each with the instruction count before it and the instructions for its capture. */
  readonly #open: (readonly [before: number, own: number])[] = []

  constructor(text: string) {
    this.#text = text
  }

  all(): void {
    while (this.#at < this.#text.length) this.#next()
    while (this.#open.length > 0) this.#close()
  }

  #next(): void {
    switch (this.#text[this.#at]) {
      case '\\':
        return this.#escaped()
      case '[':
        return this.#class()
      case '{':
        return this.#repeated()
      case '(':
        return this.#group()
      case ')':
        this.#close()
        break
      case '*':
      case '+':
      case '?':
        this.instructions++
        this.#last++
        break
      case '|':
        this.#atom(2)
        break // one for the alternation, one for an empty branch
      default:
        this.#atom(1)
    }
    this.#at++
  }

  #atom(instructions: number): void {
    this.instructions += instructions
    this.#last = instructions
  }

  #group(): void {
    if (this.#take(flags)) return
    const [, isSpecial, special = ''] = this.#take(group) ?? []
    this.#open.push([this.instructions, isSpecial === undefined || special.endsWith('>') ? 2 : 0])
    this.instructions = this.#last = 0
  }

  #close(): void {
    const [before, own] = this.#open.pop() ?? [0, 0]
    const inner = Math.max(1, this.instructions) + own
    this.instructions = before
    this.#atom(inner)
  }

  #repeated(): void {
    const match = this.#take(repetition)
    if (!match) {
      this.#atom(1)
      this.#at++
      return
    }
    const [, least = '0', comma, most = ''] = match
    const times = comma !== undefined && most === '' ? Number(least) + 1 : Math.max(Number(least), Number(most), 1)
    // Each optional repetition has an instruction that skips it.
    const repeated = this.#last * times + (comma === undefined ? 0 : times - Number(least) + 1)
    this.instructions += repeated - this.#last
    this.#last = repeated
  }

  #escaped(): void {
    const literal = this.#take(quoted)
    if (literal) {
      this.#atom(literal[1]?.length ?? 0)
      this.#last = 1
      return
    }
    if (this.#take(unicodeName)) this.classes += unicodeClass
    else this.#take(escape)
    this.#atom(1)
  }

  /** A class is one instruction, plus the cost of parsing it. */
  #class(): void {
    this.#at++
    if (this.#text[this.#at] === '^') this.#at++
    let first = true
    let low: number | undefined
    for (; this.#at < this.#text.length && (first || this.#text[this.#at] !== ']'); first = false) {
      const character = this.#character()
      if (character !== undefined && this.#text[this.#at] === '-' && this.#text[this.#at + 1] !== ']') {
        this.#at++
        low = character
        const high = Math.min(this.#character() ?? 0, lastFolded)
        this.classes += Math.max(0, Math.ceil((high - low) / foldedPerInstruction))
      }
      this.classes++
    }
    this.#at++
    this.#atom(1)
  }

  /** Reads one character of a class. Returns undefined for an escape that matches several characters. */
  #character(): number | undefined {
    if (this.#take(unicodeName)) {
      this.classes += unicodeClass
      return undefined
    }
    const escaped = this.#take(escape)
    if (escaped) {
      const hex = escaped[1] ?? escaped[2]
      return hex === undefined ? escaped[0].codePointAt(1) : parseInt(hex, 16)
    }
    const code = this.#text.codePointAt(this.#at)
    this.#at += (code ?? 0) > 0xffff ? 2 : 1
    return code
  }

  /** Consumes a match of `pattern` at the current position. */
  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at
    const match = pattern.exec(this.#text)
    if (match) this.#at += match[0].length
    return match
  }
}
