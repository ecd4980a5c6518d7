/** Extracts what a test refers to without importing it: files, commands and methods. */
import { readFileSync } from 'node:fs'
import ts from 'typescript'

/** Returns the strings of a file, apart from test titles, event names and relative imports, and its calls as `name(`. */
function mentionsInCode(path, text) {
  const mentions = new Set()
  const visit = (node) => {
    if (ts.isImportDeclaration(node) && node.moduleSpecifier.text.startsWith('.')) return
    if (ts.isCallExpression(node)) {
      const name = (node.expression.name ?? node.expression).text
      if (name !== undefined) mentions.add(`${name}(`)
      if (['test', 'on', 'once'].includes(name) && node.arguments.length > 1)
        return [node.expression, ...node.arguments.slice(1)].forEach(visit)
    }
    if (ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node)) mentions.add(node.text)
    ts.forEachChild(node, visit)
  }
  visit(ts.createSourceFile(path, text, ts.ScriptTarget.Latest))
  return [...mentions]
}

/** Returns the commands, modules, calls and URLs on a page. */
const mentionsOnPage = (text) => text.match(/samsa[ /][\w-]+|\w+\(|https?:/g) ?? []

/** Returns the mentions in a file of the tests, or in a page that a test reads. */
export function mentionsIn(path) {
  const text = readFileSync(path, 'utf8')
  if (path.endsWith('.md')) return mentionsOnPage(text)
  return path.endsWith('.ts') ? mentionsInCode(path, text) : [text]
}
