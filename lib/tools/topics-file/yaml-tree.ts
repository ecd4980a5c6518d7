/** Parses YAML (and therefore JSON) into values with line numbers. Aliases and merge keys (`<<`) are resolved. */
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type YAMLError,
} from 'yaml'

/** An error in a file. The text includes the suggested fix. */
export interface FileError {
  readonly line: number
  readonly text: string
}

/** A YAML value. Numbers and booleans are kept as strings, so that no precision is lost. */
export type YamlValue =
  | { readonly kind: 'none'; readonly line: number }
  | { readonly kind: 'text'; readonly line: number; readonly text: string }
  | { readonly kind: 'list'; readonly line: number; readonly items: readonly YamlValue[] }
  | YamlMap

/** A YAML mapping, with the line on which it starts. */
export interface YamlMap {
  readonly kind: 'map'
  readonly line: number
  readonly entries: ReadonlyMap<string, YamlEntry>
}

/** An entry of a map, with the line of its key. */
export interface YamlEntry {
  readonly line: number
  readonly value: YamlValue
}

/** Returns the non-empty documents of a file, or no documents if the file has syntax errors. */
export function parseYamlTree(text: string): {
  readonly documents: readonly YamlValue[]
  readonly mistakes: readonly FileError[]
} {
  const lines = new LineCounter()
  const lineAt = (offset: number): number => lines.linePos(offset).line
  const parsed = [...parseAllDocuments(text, { lineCounter: lines, schema: 'failsafe', uniqueKeys: false })]
  // Subsequent errors in a document are mostly caused by the first error.
  const wrong = parsed.flatMap(({ errors }) => errors.slice(0, 1))
  if (wrong.length > 0)
    return { documents: [], mistakes: wrong.map((error) => ({ line: lineAt(error.pos[0]), text: syntaxText(error) })) }
  const mistakes: FileError[] = []
  const documents = parsed.map((document) => new TreeReader(document, lineAt, mistakes).read(document.contents, 1))
  return { documents: documents.filter(({ kind }) => kind !== 'none'), mistakes }
}

function syntaxText({ code, message }: YAMLError): string {
  if (code === 'TAB_AS_INDENT') return 'this line is indented with a tab; use spaces.'
  if (/quote/.test(message)) return 'a quoted string is not closed; add the closing quote.'
  if (['BAD_INDENT', 'BLOCK_AS_IMPLICIT_KEY', 'MISSING_CHAR', 'MULTILINE_IMPLICIT_KEY'].includes(code))
    return 'invalid syntax or indentation; write "name: value", indented like the surrounding lines.'
  // After a colon, the parser quotes the text, which may be a password that the user has written by mistake.
  return `${message.split('\n')[0]?.replace(/ at line \d+.*|: .*| \\.*/, '') ?? code}.`
}

class TreeReader {
  readonly #document: Document
  readonly #lineAt: (offset: number) => number
  readonly #mistakes: FileError[]
  /**
   * Values that were already converted, keyed by node. A node has an empty value while it is being read, which breaks
   * cycles.
   */
  readonly #read = new Map<unknown, YamlValue>()

  constructor(document: Document, lineAt: (offset: number) => number, mistakes: FileError[]) {
    this.#document = document
    this.#lineAt = lineAt
    this.#mistakes = mistakes
  }

  /** Converts a node. `line` is reported if the value is missing. */
  read(node: unknown, line: number): YamlValue {
    if (!isNode(node)) return { kind: 'none', line }
    const cached = this.#read.get(node)
    if (cached !== undefined) return cached
    this.#read.set(node, { kind: 'none', line })
    const value = this.#convert(node, line)
    this.#read.set(node, value)
    return value
  }

  #convert(node: unknown, line: number): YamlValue {
    if (isAlias(node)) {
      const target = node.resolve(this.#document)
      if (target === undefined) this.#mistakes.push({ line, text: 'the alias after "*" has no anchor above.' })
      return this.read(target, line)
    }
    if (isScalar(node)) {
      const text = String(node.value)
      const isNone = node.type === 'PLAIN' && /^(~|null|)$/i.test(text)
      return isNone ? { kind: 'none', line } : { kind: 'text', line: this.#lineOf(node, line), text }
    }
    if (isSeq(node)) {
      const start = this.#lineOf(node, line)
      return { kind: 'list', line: start, items: node.items.map((item) => this.read(item, start)) }
    }
    return isMap(node) ? this.#map(node.items, this.#lineOf(node, line)) : { kind: 'none', line }
  }

  #map(pairs: readonly { readonly key: unknown; readonly value: unknown }[], line: number): YamlMap {
    const entries = new Map<string, YamlEntry>()
    const merged: YamlEntry[] = []
    for (const { key, value } of pairs) {
      const name = this.read(key, line)
      if (name.kind === 'list' || name.kind === 'map') {
        this.#mistakes.push({ line: name.line, text: 'a key must be a plain string.' })
        continue
      }
      const text = name.kind === 'text' ? name.text : isScalar(key) ? String(key.value) : ''
      const keyLine = this.#lineOf(key, line)
      const entry = { line: keyLine, value: this.read(value, keyLine) }
      const earlier = entries.get(text)
      if (text === '<<') merged.push(entry)
      else if (earlier === undefined) entries.set(text, entry)
      else
        this.#mistakes.push({
          line: keyLine,
          text: `"${text}" is already defined on line ${earlier.line}; remove one of them.`,
        })
    }
    for (const { value } of merged)
      for (const source of value.kind === 'list' ? value.items : [value])
        if (source.kind === 'map')
          for (const [name, entry] of source.entries) if (!entries.has(name)) entries.set(name, entry)
    return { kind: 'map', line, entries }
  }

  #lineOf(node: unknown, otherwise: number): number {
    const start = isNode(node) ? node.range?.[0] : undefined
    return start === undefined ? otherwise : this.#lineAt(start)
  }
}
