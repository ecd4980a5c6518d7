/** Generates docs/reference/client-api.md from the comments of the public client. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import ts from 'typescript'

const entry = 'lib/client/index.ts'

const introduction = `# Client reference

This page describes the exports of the \`samsa\` module, and is generated from the doc comments in the source.
Types are shown without \`readonly\`.
See [Node.js client](../develop/node-client.md) for examples.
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

/**
 * Prints a node on one line, without comments and `readonly`. The printer adds the separators that the source omits.
 */
function oneLine(node: ts.Node | undefined): string {
  if (node === undefined) return ''
  const printed = printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
  return printed.replaceAll(/\s+/g, ' ').replaceAll(/;(?= }|$)|\breadonly |(?<=\[) | (?=\])/g, '')
}

/** A field, method or constructor. */
interface Member {
  readonly signature: string
  readonly doc: string
}

const code = (text: string): string => `\`${text}\``

/** Formats the members without a comment as a list, and the others as a table. */
function formatMembers(members: readonly Member[]): readonly string[] {
  const plain = members.filter(({ doc }) => doc === '').map(({ signature }) => `- ${code(signature)}\n`)
  const rows = members
    .filter(({ doc }) => doc !== '')
    .map(({ signature, doc }) => `| ${code(signature).replaceAll('|', '\\|')} | ${doc} |\n`)
  return [plain.join(''), rows.length === 0 ? '' : `| Member | Description |\n|---|---|\n${rows.join('')}`]
}

function parametersOf(member: ts.MethodDeclaration | ts.ConstructorDeclaration): string {
  const names = member.parameters.map(
    (parameter) =>
      `${oneLine(parameter.name)}${parameter.questionToken === undefined && parameter.initializer === undefined ? '' : '?'}`,
  )
  return `(${names.join(', ')})`
}

function classMembers(declaration: ts.ClassDeclaration): readonly Member[] {
  return declaration.members.flatMap((member) => {
    const doc = docOf(member)
    if (doc === '') return []
    if (ts.isConstructorDeclaration(member))
      return [{ signature: `new ${oneLine(declaration.name)}${parametersOf(member)}`, doc }]
    if (member.name === undefined || !ts.isIdentifier(member.name)) return []
    if (ts.isMethodDeclaration(member))
      return [{ signature: `${member.name.text}${parametersOf(member)}: ${oneLine(member.type)}`, doc }]
    return ts.isGetAccessor(member) || ts.isPropertyDeclaration(member)
      ? [{ signature: `${member.name.text}: ${oneLine(member.type)}`, doc }]
      : []
  })
}

/** Returns the members of an interface. The `?` of an optional field already implies `| undefined`. */
function interfaceMembers(declaration: ts.InterfaceDeclaration): readonly Member[] {
  return declaration.members.map((member) => ({
    signature:
      ts.isPropertySignature(member) && member.type !== undefined && ts.isUnionTypeNode(member.type)
        ? oneLine(member).replace(/^(\w+\?: .*) \| undefined$/, '$1')
        : oneLine(member),
    doc: docOf(member),
  }))
}

function section(name: string, declaration: Named | ts.VariableStatement): string {
  const parts = [`## ${name}\n`, `${docOf(declaration).replaceAll(/\. (?=[A-Z`])/g, '.\n')}\n`]
  if (ts.isClassDeclaration(declaration)) parts.push(...formatMembers(classMembers(declaration)))
  else if (ts.isInterfaceDeclaration(declaration)) {
    const base = declaration.heritageClauses?.flatMap(({ types }) =>
      types.map((type) => oneLine(type.expression.getText() === 'Partial' ? type : type.expression)),
    )
    if (base !== undefined) parts.push(`Extends ${base.map((type) => `\`${type}\``).join(' and ')}.\n`)
    parts.push(...formatMembers(interfaceMembers(declaration)))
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
