/** Implements `ssl.principal.mapping.rules` (KIP-371), which maps the subject of a certificate to a user name. */

interface MappingRule {
  /** Undefined for the DEFAULT rule, which uses the whole subject as the name. */
  readonly pattern: RegExp | undefined
  readonly replacement: string
  readonly letters: 'L' | 'U' | undefined
}

/**
 * Returns a function that maps a subject to a name, or to undefined if no rule matches. Throws TypeError for invalid
 * rules.
 */
export function principalMapping(rules: string): (subject: string) => string | undefined {
  const parsed = parseRules(rules)
  return (subject) => {
    for (const { pattern, replacement, letters } of parsed) {
      if (pattern === undefined) return subject
      if (!pattern.test(subject)) continue
      const name = subject.replace(pattern, replacement)
      if (letters === undefined) return name
      return letters === 'L' ? name.toLowerCase() : name.toUpperCase()
    }
    return undefined
  }
}

function parseRules(text: string): readonly MappingRule[] {
  const rules: MappingRule[] = []
  const rulePattern = /\s*(?:DEFAULT|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,|$)/y
  while (rulePattern.lastIndex < text.length) {
    const position = rulePattern.lastIndex
    const match = rulePattern.exec(text)
    if (match === null) throw new TypeError(`ssl.principal.mapping.rules: invalid rule at "${text.slice(position)}"`)
    const [, pattern, replacement = '', letters = ''] = match
    rules.push({
      // Java matches the whole subject.
      pattern: pattern === undefined ? undefined : new RegExp(`^(?:${pattern.replace(/\\\//g, '/')})$`),
      replacement: replacement.replace(/\\(.)/g, '$1'),
      letters: letters === 'L' || letters === 'U' ? letters : undefined,
    })
  }
  return rules
}

/**
 * Converts a subject from the Node.js format (one component per line) to RFC 2253 as Java writes it (last component
 * first).
 */
export function distinguishedName(subject: string): string {
  return subject.split('\n').reverse().join(',')
}
