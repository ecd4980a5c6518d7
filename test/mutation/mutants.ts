/** Finds the small changes that would plant a bug in a file, and compiles them into the file behind switches. */
import { Instrumenter } from '@stryker-mutator/instrumenter'
import ts from 'typescript'

/** Text to insert around a part of a file. `expression` is evaluated instead of that part; statements are skipped. */
interface Placement {
  readonly start: number
  readonly end: number
  readonly expression?: string
}

/** One change of a source file. */
export interface Mutant {
  readonly file: string
  readonly line: number
  readonly original: string
  readonly replacement: string
  readonly placement: Placement
}

/** Strings are either messages or checked by the compiler, which also rejects a removed `?.`. */
const unusedMutators: ReadonlySet<string> = new Set(['StringLiteral', 'OptionalChaining'])

const no = (): boolean => false
const silentLogger = {
  ...{ trace: no, debug: no, info: no, warn: no, error: no, fatal: no },
  ...{ isTraceEnabled: no, isDebugEnabled: no, isInfoEnabled: no },
  ...{ isWarnEnabled: no, isErrorEnabled: no, isFatalEnabled: no },
}

/** Matches code that only logs, asserts, marks a branch, updates a metric or builds a message. */
function isReport(node: ts.Node): boolean {
  if (ts.isExpressionStatement(node)) return isReport(node.expression)
  if (ts.isBlock(node)) return node.statements.length > 0 && node.statements.every(isReport)
  if (ts.isIfStatement(node)) return isReport(node.thenStatement) && isReport(node.elseStatement ?? node.thenStatement)
  if (ts.isNewExpression(node)) return node.expression.getText().endsWith('Error')
  if (ts.isCallExpression(node))
    return /^(super|markReached|assert\w*|[\w.#]*\b(logger|metrics)\??\.[\w.]+)$/.test(node.expression.getText())
  return ts.isTemplateExpression(node)
}

/** Whether a switch around the node would break its parent, for example by separating a method from its `this`. */
function needsParent(node: ts.Node): boolean {
  const { parent } = node
  if (ts.isPropertyAccessExpression(parent) || ts.isElementAccessExpression(parent) || ts.isCallExpression(parent))
    return parent.expression === node
  const isAccess = ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node)
  return isAccess && ts.isExpression(parent) && parent.getStart() === node.getStart()
}

function place(node: ts.Node, replacement: string): Placement | undefined {
  if (ts.isBlock(node) || ts.isCaseOrDefaultClause(node))
    return { start: node.statements.pos, end: node.statements.end }
  if (!ts.isExpression(node)) return undefined
  let host: ts.Node = node
  while (needsParent(host)) host = host.parent
  const { text } = node.getSourceFile()
  const expression = text.slice(host.getStart(), node.getStart()) + replacement + text.slice(node.end, host.end)
  return { start: host.getStart(), end: host.end, expression }
}

/** Returns the replacements that Stryker proposes, by the range of text that they replace. */
async function proposeReplacements(source: ts.SourceFile): Promise<Map<string, string[]>> {
  // Stryker lists ignored mutants without placing them. Its own placement would reformat the file, and the simulators
  // edit the sources by their exact text.
  const { mutants } = await new Instrumenter(silentLogger).instrument(
    [{ name: source.fileName, content: source.text, mutate: true }],
    { plugins: null, excludedMutations: [], ignorers: [{ shouldIgnore: () => 'only listed' }] },
  )
  const byRange = new Map<string, string[]>()
  for (const { location, replacement, mutatorName } of mutants) {
    const range = [location.start, location.end]
      .map(({ line, column }) => source.getPositionOfLineAndCharacter(line, column))
      .join()
    if (!unusedMutators.has(mutatorName)) byRange.set(range, [...(byRange.get(range) ?? []), replacement])
  }
  return byRange
}

/** Returns Stryker's mutants of a file, and the removal of each statement and of each `await` that starts one. */
export async function findMutants(file: string, text: string): Promise<Mutant[]> {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const proposed = await proposeReplacements(source)
  const mutants: Mutant[] = []
  const visit = (node: ts.Node): void => {
    if (isReport(node)) return
    const replacements = [...(proposed.get([node.getStart(), node.end].join()) ?? [])]
    if (ts.isExpressionStatement(node.parent)) {
      replacements.push('undefined')
      if (ts.isAwaitExpression(node)) replacements.push(node.expression.getText())
    }
    for (const replacement of replacements) {
      const placement = place(node, replacement)
      const line = source.getLineAndCharacterOfPosition(node.getStart()).line + 1
      if (placement !== undefined) mutants.push({ file, line, original: node.getText(), replacement, placement })
    }
    ts.forEachChild(node, visit)
  }
  ts.forEachChild(source, visit)
  return mutants
}

/** Returns the text of a file in which each mutant is active while `globalThis.isMutant` returns true for its id. */
export function instrument(text: string, mutants: readonly (Mutant & { readonly id: string })[]): string {
  const outermostFirst = mutants.toSorted(({ placement: a }, { placement: b }) => a.start - b.start || b.end - a.end)
  const insertions = outermostFirst.flatMap(({ id, placement: { start, end, expression } }, index) => {
    const isActive = `globalThis.isMutant?.('${id}')`
    // A parenthesis at the start of a statement would continue the previous line, so the switch is a call.
    const [before, after] =
      expression === undefined ? [` if (!${isActive}) {`, '}'] : [`switched(${isActive} ? (${expression}) : (`, '))']
    return [
      { position: start, order: index, text: before },
      { position: end, order: -1 - index, text: after },
    ]
  })
  const switchable = insertions
    .toSorted((a, b) => b.position - a.position || b.order - a.order)
    .reduce((result, { position, text }) => result.slice(0, position) + text + result.slice(position), text)
  return `${switchable}\nfunction switched(value) { return value }\n`
}
