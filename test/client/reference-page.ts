/** Generates docs/client-reference.md from the comments of the public client. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import ts from 'typescript'

const entry = 'lib/client/index.ts'

const introduction = `# Client reference

This page describes every export of the \`samsa\` package, and is generated from the doc comments in the source.
See [Node.js client](client.md) for examples.
`

type Named = ts.ClassDeclaration | ts.InterfaceDeclaration | ts.TypeAliasDeclaration | ts.FunctionDeclaration

function parse(path: string): ts.SourceFile {
  return ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest, true)
}

/** Returns the doc comment of a node on one line. */
function docOf(node: ts.Node): string {
  const [comment] = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc)
  return (ts.getTextOfJSDocComment(comment?.comment) ?? '').replaceAll(/\s+/g, ' ')
}

const printer = ts.createPrinter({ removeComments: true })

/** Prints a node on one line, without comments. The printer adds the separators that the source omits. */
function oneLine(node: ts.Node | undefined): string {
  if (node === undefined) return ''
  const printed = printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
  return printed.replaceAll(/\s+/g, ' ').replaceAll(/;(?= }|$)/g, '')
}

const code = (text: string): string => `\`${text.replaceAll('|', '\\|')}\``
const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  rows.length === 0
    ? ''
    : `${[head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')}\n`

function signature(member: ts.MethodDeclaration | ts.ConstructorDeclaration, name: string): string {
  const parameters = member.parameters.map(
    (parameter) =>
      `${oneLine(parameter.name)}${parameter.questionToken === undefined && parameter.initializer === undefined ? '' : '?'}`,
  )
  return code(`${name}(${parameters.join(', ')})`)
}

function classRows(declaration: ts.ClassDeclaration): readonly (readonly string[])[] {
  return declaration.members.flatMap((member) => {
    if (docOf(member) === '') return []
    if (ts.isConstructorDeclaration(member))
      return [[signature(member, `new ${oneLine(declaration.name)}`), '', docOf(member)]]
    if (member.name === undefined || !ts.isIdentifier(member.name)) return []
    if (ts.isMethodDeclaration(member))
      return [[signature(member, member.name.text), code(oneLine(member.type)), docOf(member)]]
    return ts.isGetAccessor(member) || ts.isPropertyDeclaration(member)
      ? [[code(member.name.text), code(oneLine(member.type)), docOf(member)]]
      : []
  })
}

function section(name: string, declaration: Named | ts.VariableStatement): string {
  const parts = [`## ${name}\n`, `${docOf(declaration).replaceAll(/\. (?=[A-Z])/g, '.\n')}\n`]
  if (ts.isClassDeclaration(declaration)) parts.push(table(['Member', 'Type', 'Description'], classRows(declaration)))
  else if (ts.isInterfaceDeclaration(declaration)) {
    const base = declaration.heritageClauses?.flatMap(({ types }) =>
      types.map((type) => oneLine(type.expression.getText() === 'Partial' ? type : type.expression)),
    )
    if (base !== undefined) parts.push(`Includes all fields of ${base.map((type) => `\`${type}\``).join(' and ')}.\n`)
    const rows = declaration.members.flatMap((member) => {
      if (ts.isMethodSignature(member)) return [[code(oneLine(member)), '', docOf(member)]]
      return ts.isPropertySignature(member)
        ? [[code(oneLine(member.name)), code(oneLine(member.type)), docOf(member)]]
        : []
    })
    parts.push(table(['Name', 'Type', 'Description'], rows))
  } else if (ts.isTypeAliasDeclaration(declaration))
    parts.push(`\`\`\`ts\n${declaration.getText().replace(/^export /, '')}\n\`\`\`\n`)
  return parts.filter((part) => part.trim() !== '').join('\n')
}

function declares(statement: ts.Statement, name: string): statement is Named | ts.VariableStatement {
  if (ts.isVariableStatement(statement))
    return statement.declarationList.declarations.some((declaration) => oneLine(declaration.name) === name)
  return 'name' in statement && oneLine(statement.name as ts.Node) === name
}

/** Returns the Markdown source of the page. Throws if an export has no doc comment. */
export function referencePage(): string {
  const exported = parse(entry).statements.filter(ts.isExportDeclaration)
  const sections = exported.flatMap(({ exportClause, moduleSpecifier }) => {
    if (exportClause === undefined || !ts.isNamedExports(exportClause))
      throw new Error(`${entry}: list each export by name`)
    const file = parse(join(dirname(entry), oneLine(moduleSpecifier).slice(1, -1)))
    return exportClause.elements.map(({ name: { text } }) => {
      const declarations = file.statements.filter((statement) => declares(statement, text))
      const [documented] = declarations.filter((declaration) => docOf(declaration) !== '')
      if (documented === undefined) throw new Error(`${file.fileName}: ${text} needs a comment`)
      return { text, section: section(text, documented) }
    })
  })
  const main = ['Producer', 'ProducerOptions', 'Consumer', 'ConsumerOptions', 'Admin', 'AdminOptions', 'ClientOptions']
  const rank = ({ text }: { readonly text: string }): number =>
    (main.indexOf(text) + main.length + 1) % (main.length + 1)
  const sorted = sections.toSorted((a, b) => rank(a) - rank(b) || (a.text < b.text ? -1 : 1))
  return `${introduction}\n${sorted.map((exported) => exported.section).join('\n')}`
}
