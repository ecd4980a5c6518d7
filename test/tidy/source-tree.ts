/** Parses the source files for the tidy test, and provides their text, syntax tree and resolved imports. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import ts from 'typescript'

/** One `import`, `export … from` or `import()`. */
export interface Import {
  readonly specifier: string
  readonly line: number
  /** Path from the project's root when the specifier is relative. */
  readonly target: string | undefined
  /** True for `export … from`. */
  readonly reexport: boolean
  /** True for `import()`. */
  readonly dynamic: boolean
  /** Whether only types are imported, so that nothing is loaded at run time. */
  readonly typeOnly: boolean
  /** The imported names, as the other file exports them. */
  readonly names: readonly string[]
}

/** One TypeScript file. */
export interface SourceFile {
  /** Relative to the project root, with forward slashes. */
  readonly path: string
  readonly text: string
  readonly lines: readonly string[]
  readonly syntax: ts.SourceFile
  readonly imports: readonly Import[]
}

const roots = ['bin', 'lib', 'raft', 'storage', 'test']
const skipped = new Set(['node_modules', 'dist', 'dist-test', '.git', '.tap', '.samsa'])

/** Paths of all files below `folder` that belong to the project. */
export function filesBelow(folder: string): string[] {
  const found: string[] = []
  for (const entry of readdirSync(folder === '' ? '.' : folder, { withFileTypes: true })) {
    if (skipped.has(entry.name) || /^\.setup-|\.(tgz|cpuprofile)$/.test(entry.name)) continue
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`
    if (entry.isDirectory()) found.push(...filesBelow(path))
    else if (entry.isFile()) found.push(path)
  }
  return found.sort()
}

/** All TypeScript files of the project, parsed. */
export function readSources(): SourceFile[] {
  const paths = roots.filter((root) => existsSync(root)).flatMap((root) => filesBelow(root))
  return paths
    .filter((path) => /\.tsx?$/.test(path) && !path.endsWith('.d.ts'))
    .map((path) => parse(path, readFileSync(path, 'utf8')))
}

/** Parses the text of one file. It does not read the disk, so that tests can pass examples of violations. */
export function parse(path: string, text: string): SourceFile {
  const syntax = ts.createSourceFile(
    path,
    text,
    ts.ScriptTarget.ES2023,
    true,
    path.endsWith('x') ? ts.ScriptKind.TSX : ts.ScriptKind.TS,
  )
  const imports: Import[] = []
  walk(syntax, (node) => {
    const specifier = specifierOf(node)
    if (specifier === undefined || specifier.text.endsWith('/package.json')) return
    const target = specifier.text.startsWith('.')
      ? normalize(join(dirname(path), specifier.text)).replaceAll('\\', '/')
      : undefined
    imports.push({
      specifier: specifier.text,
      line: lineOf(syntax, node),
      target,
      reexport: ts.isExportDeclaration(node),
      dynamic: ts.isCallExpression(node),
      typeOnly: takesTypesOnly(node),
      names: namesOf(node),
    })
  })
  return { path, text, lines: text.split('\n'), syntax, imports }
}

function specifierOf(node: ts.Node): ts.StringLiteral | undefined {
  if ((ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) && node.moduleSpecifier !== undefined) {
    return ts.isStringLiteral(node.moduleSpecifier) ? node.moduleSpecifier : undefined
  }
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
    const [first] = node.arguments
    return first !== undefined && ts.isStringLiteral(first) ? first : undefined
  }
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument) && ts.isStringLiteral(node.argument.literal))
    return node.argument.literal
  return undefined
}

function takesTypesOnly(node: ts.Node): boolean {
  if (ts.isExportDeclaration(node)) return node.isTypeOnly
  return ts.isImportDeclaration(node) ? node.importClause?.isTypeOnly === true : ts.isImportTypeNode(node)
}

function namesOf(node: ts.Node): string[] {
  if (ts.isImportDeclaration(node)) {
    const bindings = node.importClause?.namedBindings
    if (bindings === undefined) return node.importClause?.name === undefined ? [] : ['default']
    return ts.isNamespaceImport(bindings)
      ? ['*']
      : bindings.elements.map((element) => (element.propertyName ?? element.name).text)
  }
  if (ts.isExportDeclaration(node) && node.exportClause !== undefined && ts.isNamedExports(node.exportClause)) {
    return node.exportClause.elements.map((element) => (element.propertyName ?? element.name).text)
  }
  return ['*']
}

/** Calls `visit` for a node and everything below it. */
export function walk(node: ts.Node, visit: (node: ts.Node) => void): void {
  visit(node)
  ts.forEachChild(node, (child) => walk(child, visit))
}

/** Returns the 1-based number of the line on which a node starts. */
export function lineOf(file: ts.SourceFile, node: ts.Node): number {
  return file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1
}
