/** Finds out how a query uses its fields, and warns about a use whose result depends on a type that SQL lacks. */
import { type DeclaredType, memberType, type RecordTypes } from '../values/types.ts'
import type { Scope } from './rows.ts'
import type { Expression } from './syntax.ts'
import { reporter } from './warnings.ts'

/**
 * The way in which an expression depends on a value:
 * - `copied`: it passes the value on, or only needs to know whether it is null.
 * - `grouped`: it compares the value with other values of the same field for equality.
 * - `equated`: it compares the value with any other value for equality.
 * - `ordered`: it needs the value's position in the order of its type.
 * - `trimmed` and `text`: it asks for the value's text, with or without removing its spaces.
 * - `computed`: any other use.
 */
export type Use = 'copied' | 'grouped' | 'equated' | 'ordered' | 'trimmed' | 'text' | 'computed'

type Path = Expression & { readonly kind: 'path' }

/** A reference to a field, and its use. */
export interface FieldReference {
  readonly path: Path
  readonly use: Use
}

/** Returns the references in an expression whose own result has this use. */
export function referencesIn(expression: Expression | undefined, use: Use): readonly FieldReference[] {
  const all = (own: Use, ...parts: readonly (Expression | undefined)[]): readonly FieldReference[] =>
    parts.flatMap((part) => referencesIn(part, own))
  switch (expression?.kind) {
    case undefined:
    case 'value':
    case 'duration':
      return []
    case 'path':
      return [{ path: expression, use }]
    case 'not':
    case 'negative':
      return all('computed', expression.of)
    case 'isNull':
      return all('copied', expression.of)
    case 'cast':
      return all(expression.type === 'text' ? 'text' : 'computed', expression.of)
    case 'like':
      return all('computed', expression.of, expression.pattern)
    case 'in':
      return all('equated', expression.of, ...expression.list)
    case 'between':
      return all('ordered', expression.of, expression.low, expression.high)
    case 'binary': {
      const { operator, left, right } = expression
      return all(/^(=|<>)$/.test(operator) ? 'equated' : /^[<>]/.test(operator) ? 'ordered' : 'computed', left, right)
    }
    case 'case': {
      const { of, branches, otherwise } = expression
      const results = all(use, ...branches.map(({ then }) => then), otherwise)
      return [...all('equated', of, ...branches.map(({ when }) => when)), ...results]
    }
    case 'call': {
      const own = expression.isDistinct ? 'grouped' : expression.name === 'coalesce' ? use : uses.get(expression.name)
      return all(own ?? 'computed', ...expression.args)
    }
  }
}

const uses = new Map<string, Use>([
  ['count', 'copied'],
  ['first', 'grouped'],
  ['last', 'grouped'],
  ['nullif', 'equated'],
  ['min', 'ordered'],
  ['max', 'ordered'],
  ['trim', 'trimmed'],
])

/** A type whose semantics differ from the database's, except for some uses. */
interface Limit {
  readonly uses: readonly Use[]
  readonly text: string
}

const asText = 'Write ::text if its text is what you mean.'

const limits = new Map<string, Limit>([
  [
    'enum',
    {
      uses: ['grouped', 'equated', 'trimmed', 'text', 'computed'],
      text: 'is an enum, whose labels this query orders as text. List the labels with "in" or "case".',
    },
  ],
  ['char', { uses: ['grouped', 'trimmed'], text: 'has the type char(n), whose padding this query keeps. Use trim().' }],
  [
    'interval',
    {
      uses: ['text'],
      text: 'is an interval, which this query treats as text. Capture it with interval.handling.mode=numeric.',
    },
  ],
  ['opaque', { uses: ['text'], text: `has a type of its database that this query treats as text. ${asText}` }],
  ['json', { uses: ['text', 'trimmed', 'computed'], text: `is JSON, which this query compares as text. ${asText}` }],
  ['bytes', { uses: ['grouped', 'text'], text: `has bytes, which this query treats as their encoding. ${asText}` }],
  ['bits', { uses: ['grouped', 'text'], text: `has bits, which this query treats as their encoding. ${asText}` }],
])

/** Returns the declared type of a field in the record of one source, if the path can refer to that source. */
export function typeOfPath(
  { parts }: Path,
  sources: Scope['sources'],
  side: number,
  types: RecordTypes | undefined,
): DeclaredType | undefined {
  const named = parts.length > 1 ? sources.indexOf(String(parts[0])) : -1
  if (named >= 0 && named !== side) return undefined
  const own = parts.slice(named < 0 ? 0 : 1)
  const root = String(own[0]).toLowerCase()
  return own
    .slice(root === '_key' || root === '_value' ? 1 : 0)
    .reduce(memberType, root === '_key' ? types?.key : types?.value)
}

/** Returns a function that checks the types of a record of one source, or undefined if no type can matter. */
export function typeCheck(
  references: readonly FieldReference[],
  { sources, observations }: Scope,
  side: number,
): ((types: RecordTypes | undefined) => void) | undefined {
  const operands = references.filter(({ use }) => use !== 'copied')
  const reported = new Set<string>()
  let checked: RecordTypes | undefined
  const check = (types: RecordTypes | undefined): void => {
    if (types === undefined || types === checked) return
    checked = types
    for (const { path, use } of operands) {
      const type = typeOfPath(path, sources, side, types)
      const limit = typeof type === 'string' ? limits.get(type.replace(/:.*/, '')) : undefined
      const name = path.parts.join('.')
      if (limit === undefined || limit.uses.includes(use) || reported.has(name)) continue
      reported.add(name)
      reporter(observations, `the result can differ from the database's, because "${name}" ${limit.text}`)(null)
    }
  }
  return operands.length === 0 ? undefined : check
}
