/**
 * Adds an operation counter to JavaScript code. Unlike CPU time, the count is the same on every machine.
 *
 * An operation is a call of a function or an iteration of a loop. Built-in operations that copy or search a collection
 * count a fraction for each element. Other native code, such as compression, is not counted.
 */
import ts from 'typescript'

/** Defines the counter of the process, if this is its first instrumented file. The second element is a limit. */
const prelude = `var __counter = (globalThis.operationCounter ??= Float64Array.of(0, Infinity));
function __count() {
  if (++__counter[0] > __counter[1]) globalThis.onOperationLimit();
}
function __elements(value) {
  if (Array.isArray(value)) __counter[0] += value.length / 8;
  else if (value instanceof Map || value instanceof Set) __counter[0] += value.size / 8;
  return value;
}
`
const linearMethods = new Set(['indexOf', 'lastIndexOf', 'includes', 'join', 'sort', 'toSorted', 'with'])
/** The calls whose cost is the size of their result. */
const copyingMethods = new Set(['slice', 'concat', 'flat', 'from', 'keys', 'values', 'entries'])

/** Returns the collection whose elements a built-in operation visits. */
function collectionOf(node: ts.Node): ts.Node | undefined {
  if (ts.isNewExpression(node) && /^(Map|Set)$/.test(node.expression.text)) return node
  if (ts.isArrayLiteralExpression(node) && node.elements.some(ts.isSpreadElement) && !ts.isAssignmentTarget(node))
    return node
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression) || ts.isOptionalChain(node))
    return undefined
  const { name, expression: receiver } = node.expression
  if (copyingMethods.has(name.text)) return node
  return linearMethods.has(name.text) && receiver.kind !== ts.SyntaxKind.SuperKeyword ? receiver : undefined
}

export function instrument(code: string): string {
  const pieces = ["'use strict';", prelude]
  let copiedTo = 0
  const insert = (at: number, text: string) => pieces.push(code.slice(copiedTo, (copiedTo = at)), text)
  const collections = new Set<ts.Node | undefined>()

  function visit(node: ts.Node): void {
    const { parent } = node
    const isBody = ts.isIterationStatement(parent, false) ? parent.statement === node : parent.body === node
    const wrappers = []
    if (isBody && ts.isBlock(node)) insert(node.getStart() + 1, '__count();')
    else if (isBody) wrappers.push(ts.isArrowFunction(parent) ? ['(__count(), ', ')'] : ['{__count(); ', '}'])
    if (collections.add(collectionOf(node)).has(node)) wrappers.push([' __elements(', ')'])
    for (const [before] of wrappers) insert(node.getStart(), before)
    ts.forEachChild(node, visit)
    for (const [, after] of wrappers.toReversed()) insert(node.end, after)
  }

  ts.forEachChild(ts.createSourceFile('counted.js', code, ts.ScriptTarget.ESNext, true), visit)
  return pieces.join('') + code.slice(copiedTo)
}
