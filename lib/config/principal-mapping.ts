/** Implements `ssl.principal.mapping.rules` (KIP-371), which maps the subject of a certificate to a user name. */
import { translatePattern } from './java-pattern.ts'

/** Returns the name for a subject, or undefined if the rule does not match. */
type Mapper = (subject: string) => string | undefined

interface MappingRule {
  readonly map: Mapper
  /** The reason why the rule cannot have Kafka's meaning. It then keeps the meaning that it had in release 0.8.0. */
  readonly problem?: string
}

/**
 * Returns a function that maps a subject to a name, or to undefined if no rule matches. Throws TypeError for invalid
 * rules.
 */
export function principalMapping(rules: string): Mapper {
  const parsed = parseRules(rules)
  return (subject) => parsed.reduce<string | undefined>((name, { map }) => name ?? map(subject), undefined)
}

/** Returns a sentence for each rule that would not give the names that Kafka gives. */
export function mappingProblems(rules: string): readonly string[] {
  try {
    return parseRules(rules).flatMap(({ problem }) => problem ?? [])
  } catch {
    // An invalid rule stops the listener that uses it, with its own message.
    return []
  }
}

function parseRules(text: string): readonly MappingRule[] {
  const rules: MappingRule[] = []
  const rulePattern = /\s*(?:DEFAULT|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,|$)/y
  while (rulePattern.lastIndex < text.length) {
    const position = rulePattern.lastIndex
    const match = rulePattern.exec(text)
    if (match === null) throw new TypeError(`ssl.principal.mapping.rules: invalid rule at "${text.slice(position)}"`)
    const [, pattern, replacement = '', letters] = match
    const rule = pattern === undefined ? { map: (subject: string) => subject } : parseRule(pattern, replacement)
    const inCase = (name: string | undefined): string | undefined =>
      letters === 'L' ? name?.toLowerCase() : letters === 'U' ? name?.toUpperCase() : name
    rules.push({ ...rule, map: (subject) => inCase(rule.map(subject)) })
  }
  return rules
}

function parseRule(pattern: string, replacement: string): MappingRule {
  const map = javaMapper(pattern, replacement)
  if (typeof map !== 'string') return { map }
  const problem = `in "RULE:${pattern}/${replacement}/", ${map}`
  const whole = compile(`^(?:${pattern})$`, '')
  if (whole === undefined) throw new TypeError(`ssl.principal.mapping.rules: ${problem}`)
  // An upgrade must not rename the users of a running cluster. A new node refuses the rule instead.
  const plain = replacement.replace(/\\(.)/g, '$1')
  return { problem, map: (subject) => (whole.test(subject) ? subject.replace(whole, plain) : undefined) }
}

function compile(source: string, flags: string): RegExp | undefined {
  try {
    return new RegExp(source, flags)
  } catch {
    return undefined
  }
}

/**
 * Returns Kafka's mapping, or else what prevents it. Kafka tests the whole subject, and then replaces every match. This
 * mapping replaces the whole subject as earlier releases do, and refuses the rules for which that differs.
 */
function javaMapper(pattern: string, replacement: string): Mapper | string {
  const source = translatePattern(pattern)
  if (typeof source !== 'string') return `"${source.unsupported}" is not supported`
  const whole = compile(source, 'u') && compile(`^(?:${source})$`, 'u')
  if (whole === undefined) return 'the pattern is not valid'
  const groups = new RegExp(`${source}|`, 'u').exec('') as RegExpExecArray
  const template = translateReplacement(replacement, groups.length - 1, Object.keys(groups.groups ?? {}))
  if (typeof template !== 'string') return `Kafka cannot substitute "${template.invalid}"`
  const map: Mapper = (subject) => (whole.test(subject) ? subject.replace(whole, template) : undefined)
  const matchesAgainAtEnd = new RegExp(`(?<=x)(?:${source})`, 'u').test('x')
  const repeatsText = matchesAgainAtEnd && !/^(\$\d\d|\$&|\$<\w+>)*$/.test(template)
  const keepsRest = /[*+]\?\)*$/.test(pattern) && !replacement.endsWith(`$${groups.length - 1}`)
  // After a lazy or alternative part, Kafka's first match can end before an optional tail.
  const mayStopEarly = /[*+]\?|\|/.test(pattern) && /(?<![*+\\])\?\)*$|\)\*\)*$/.test(pattern)
  return repeatsText || keepsRest || mayStopEarly
    ? 'Kafka would replace parts of the subject: put the pattern between ^ and $'
    : map
}

function translateReplacement(
  replacement: string,
  groupCount: number,
  names: readonly string[],
): string | { readonly invalid: string } {
  let template = ''
  for (const [text, escaped, name, digits] of replacement.matchAll(/\\(.)|\$\{(\w+)\}|\$(\d+)|\$.?|./gsu)) {
    if (name !== undefined && names.includes(name)) template += `$<${name}>`
    else if (digits !== undefined && (groupCount > 0 || digits.startsWith('0')))
      template += reference(digits, groupCount)
    else if (text.startsWith('$')) return { invalid: text }
    else template += escaped === '$' ? '$$' : (escaped ?? text)
  }
  return template
}

/** Java reads as many digits as name a group, and Kafka keeps a reference to a missing group as text. */
function reference(digits: string, groupCount: number): string {
  let length = digits.length
  while (length > 0 && Number(digits.slice(0, length)) > groupCount) length--
  if (length === 0) return `$$${digits}`
  const group = Number(digits.slice(0, length))
  return (group === 0 ? '$&' : `$${String(group).padStart(2, '0')}`) + digits.slice(length)
}

/**
 * Converts a subject from the Node.js format (one component per line) to RFC 2253 as Java writes it (last component
 * first).
 */
export function distinguishedName(subject: string): string {
  return subject.split('\n').reverse().join(',')
}
