/** Finds the places where a small change would plant a bug, and compiles a sample of these changes into the sources. */
import ts from 'typescript'

/** One change. `start` and `end` are the positions of the expression that `replacement` replaces. */
export interface Mutant {
  readonly file: string
  readonly line: number
  readonly start: number
  readonly end: number
  readonly original: string
  readonly replacement: string
}

const operators: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
  '===': '!==',
  '!==': '===',
  '&&': '||',
  '||': '&&',
  '+': '-',
  '-': '+',
}

/** Matches code that only logs, asserts or builds an error, and therefore does not affect behaviour. */
const isReport = (node: ts.Node): boolean =>
  ts.isThrowStatement(node) ||
  ts.isTemplateExpression(node) ||
  (ts.isCallExpression(node) && /^(super|assert\w*|.*\blogger\.\w+)$/.test(node.expression.getText()))

function findReplacements(node: ts.Node): string[] {
  const replacements: string[] = []
  const { parent } = node
  if (ts.isExpressionStatement(parent)) return ['undefined']
  if (ts.isIfStatement(parent) && parent.expression === node) replacements.push('false')
  if (ts.isBinaryExpression(node)) {
    const operator = operators[node.operatorToken.getText()]
    if (operator !== undefined) replacements.push(`(${node.left.getText()}) ${operator} (${node.right.getText()})`)
  }
  if (ts.isCallExpression(node) && /^Math\.(min|max)$/.test(node.expression.getText()))
    replacements.push(node.getText().replace(/min|max/, (name) => (name === 'min' ? 'max' : 'min')))
  return replacements
}

/** Returns all mutants of a file: a statement is removed, a condition is false, or an operator is exchanged. */
export function findMutants(file: string, text: string): Mutant[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const mutants: Mutant[] = []
  const visit = (node: ts.Node, statementStart: number): void => {
    if (isReport(node)) return
    const start = node.getStart()
    // Skip an expression at the start of a statement. Its mutant would begin with a parenthesis, which continues the
    // previous line in code without semicolons.
    if (start !== statementStart || ts.isExpressionStatement(node.parent)) {
      const line = source.getLineAndCharacterOfPosition(start).line + 1
      for (const replacement of findReplacements(node))
        mutants.push({ file, line, start, end: node.end, original: node.getText(), replacement })
    }
    ts.forEachChild(node, (child) => visit(child, ts.isExpressionStatement(node) ? start : statementStart))
  }
  ts.forEachChild(source, (node) => visit(node, -1))
  return mutants
}

/**
 * Returns the text of a file in which each of its mutants can be switched on at run time, so that the tests are
 * compiled only once. A mutant is identified by its index in `mutants`.
 */
export function instrument(file: string, text: string, mutants: readonly Mutant[]): string {
  const insertions = mutants.flatMap(({ start, end, replacement, ...mutant }, id) => {
    if (mutant.file !== file) return []
    const isStatement = replacement === 'undefined'
    const choice = `globalThis.isMutant?.(${id}) ? (${replacement}) : (`
    return [
      { position: start, order: -end, text: isStatement ? choice : `(${choice}` },
      { position: end, order: -Infinity, text: isStatement ? ')' : '))' },
    ]
  })
  return insertions
    .toSorted((a, b) => b.position - a.position || b.order - a.order)
    .reduce((result, { position, text }) => result.slice(0, position) + text + result.slice(position), text)
}
