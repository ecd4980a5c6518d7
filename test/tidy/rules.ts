/** The rules of the tidy test. Each takes the source files and returns messages with a location and a suggested fix. */
import ts from 'typescript'
import {
  emptyNames,
  entries,
  loadedLate,
  longestFile,
  longestFunction,
  mayImport,
  mayImportTypes,
  publicEntryPoint,
  registries,
  widestComment,
} from './layers.ts'
import { pureExceptions, pureFolders, realWorldFiles, realWorldFolders } from './side-effects.ts'
import { storageLayers } from './storage-layers.ts'
import { outsideModules, packageHomes } from './package-homes.ts'
import { type Import, lineOf, type SourceFile, walk } from './source-tree.ts'

/** A rule over all sources. */
export type Rule = (files: readonly SourceFile[]) => string[]

/** Returns the folder in `mayImport` that contains a path, or 'test' for tests. */
export function folderOf(path: string): string {
  const [first = '', second = '', third = ''] = path.split('/')
  if (first === 'test') return 'test'
  if (first !== 'lib') return first
  return ['node', 'tools', 'web'].includes(second ?? '') ? `lib/${second}/${third}` : `lib/${second}`
}

const within = (path: string, places: readonly string[]): boolean =>
  places.some((place) => path.startsWith(`${place}/`))

/** Imports between folders must be allowed by `mayImport`. */
export const layers: Rule = (files) =>
  files.flatMap((file) => {
    const from = folderOf(file.path)
    if (from === 'test') return []
    const allowed = mayImport[from]
    if (allowed === undefined)
      return [
        `${file.path}: folder ${from} is not in the layer table; add it to test/tidy/layers.ts and docs/internals/architecture.md`,
      ]
    return file.imports.flatMap((one) => {
      if (one.target === undefined) return []
      const to = folderOf(one.target)
      if (to === from || allowed.includes(to) || allowed.includes(one.target)) return []
      if (one.typeOnly && mayImportTypes[from]?.includes(to) === true) return []
      return [
        `${file.path}:${one.line}: ${from} may not import ${to} (${one.target}); it may import ${allowed.join(', ') || 'nothing'}`,
      ]
    })
  })

const storageLayerOf = (path: string): number =>
  storageLayers.findIndex((layer) => layer.some((place) => path.startsWith(`storage/${place}`)))

/** A file in storage/ must not import from a higher layer of `storageLayers`. */
export const storageOrder: Rule = (files) =>
  files.flatMap(({ path, imports }) => {
    if (folderOf(path) !== 'storage') return []
    const layer = storageLayerOf(path)
    if (layer === -1) return [`${path}: the file is in no layer; add it to test/tidy/storage-layers.ts`]
    return imports
      .filter(({ target = '' }) => storageLayerOf(target) > layer)
      .map(({ line, target = '' }) => `${path}:${line}: ${target} is in a higher layer of storage/`)
  })

/** Relative imports must name an existing file, including its extension. */
export const specifiers: Rule = (files) => {
  const known = new Set(files.map((file) => file.path))
  return files.flatMap((file) =>
    file.imports.flatMap((one) => {
      if (one.target === undefined || known.has(one.target)) return []
      if (file.path.startsWith('test/') && one.target === 'bin/build/bundled-packages.js') return []
      // The test runner shares code and data with the build scripts, which are plain JavaScript.
      if (file.path.startsWith('test/support/runner/') && /^bin\/build\/|\.json$/.test(one.target)) return []
      return [`${file.path}:${one.line}: '${one.specifier}' is not a source file; use the full path, including .ts`]
    }),
  )
}

/** No file may import itself, directly or indirectly. Type-only and dynamic imports count too. */
export const cycles: Rule = (files) => {
  const graph = graphOf(files)
  const state = new Map<string, 'open' | 'done'>()
  const found: string[] = []
  const visit = (path: string, trail: readonly string[]): void => {
    if (state.get(path) === 'done') return
    if (state.get(path) === 'open') {
      found.push(
        `${[...trail.slice(trail.indexOf(path)), path].join(' → ')}: import cycle; move the shared code into a separate file`,
      )
      return
    }
    state.set(path, 'open')
    for (const next of graph.get(path) ?? []) visit(next, [...trail, path])
    state.set(path, 'done')
  }
  for (const file of files) visit(file.path, [])
  return found
}

/** Maps each file to the files that it imports. */
function graphOf(
  files: readonly SourceFile[],
  counts: (one: Import) => boolean = () => true,
): ReadonlyMap<string, readonly string[]> {
  return new Map(files.map(({ path, imports }) => [path, imports.filter(counts).flatMap(({ target }) => target ?? [])]))
}

function spread(graph: ReadonlyMap<string, readonly string[]>, starts: readonly string[]): ReadonlySet<string> {
  const reached = new Set(starts)
  for (const path of reached) for (const next of graph.get(path) ?? []) reached.add(next)
  return reached
}

/** The files that declare a CLI command. They are loaded for every command line, and their help texts document them. */
const commandDeclaration = /^lib\/tools\/cli\/[^/]+\/(?:command|flags)\.ts$/

/** Declaring the commands must not load the client, so that `--help` stays fast. */
export const lazyCommands: Rule = (files) => {
  const graph = graphOf(files, ({ dynamic, typeOnly }) => !dynamic && !typeOnly)
  return files.flatMap(({ path }) => {
    const heavy = commandDeclaration.test(path) || path === 'lib/tools/cli/program.ts' ? [...spread(graph, [path])] : []
    return heavy
      .filter((each) => loadedLate.includes(each))
      .map((each) => `${path}: loads ${each}, even for --help; import the code that needs it dynamically in "handler"`)
  })
}

const pureNames = new Set([
  'Promise',
  'process',
  'performance',
  'console',
  'fetch',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'Date',
])
const shellNames = new Set(['setTimeout', 'setInterval', 'Date', 'performance', 'process', 'console'])
const randomImports = new Set(['randomBytes', 'randomUUID', 'randomInt', 'randomFillSync'])

/** Pure folders must have no side effects, and shells must receive the clock and randomness as dependencies. */
export const purity: Rule = (files) =>
  files.flatMap((file) => {
    const folder = folderOf(file.path)
    const pure = within(file.path, pureFolders)
    if (realWorldFiles.includes(file.path) || (!pure && realWorldFolders.includes(folder))) return []
    return [...impureImports(file, pure), ...impureSyntax(file, pure)]
  })

function impureImports(file: SourceFile, pure: boolean): string[] {
  return file.imports.flatMap((one) => {
    const where = `${file.path}:${one.line}`
    if (pure && realWorldFiles.includes(one.target))
      return [`${where}: a pure folder imports the system clock; return effects instead`]
    if (
      pure &&
      one.specifier.startsWith('node:') &&
      pureExceptions[file.path]?.modules.includes(one.specifier) !== true
    ) {
      return [
        `${where}: a pure folder imports ${one.specifier}; pass the dependency as an argument, or add the file to pureExceptions with a reason`,
      ]
    }
    const random = one.specifier === 'node:crypto' ? one.names.filter((name) => randomImports.has(name)) : []
    return random.map(
      (name) => `${where}: ${name} uses system randomness; take a Random (lib/common/deps.ts) as an argument`,
    )
  })
}

/** `Date.parse(text)`, `Date.UTC(…)`, `new Date(ms)`, the type and a subclass do not read the clock. */
function isConversion(node: ts.Identifier): boolean {
  const { parent } = node
  if (node.text !== 'Date') return false
  if (ts.isTypeReferenceNode(parent) || ts.isExpressionWithTypeArguments(parent)) return true
  if (ts.isBinaryExpression(parent)) return parent.operatorToken.kind === ts.SyntaxKind.InstanceOfKeyword
  if (ts.isNewExpression(parent)) return (parent.arguments?.length ?? 0) > 0
  return ts.isPropertyAccessExpression(parent) && ['parse', 'UTC'].includes(parent.name.text)
}

/** Like `setImmediate`, `process.nextTick` reads nothing from the environment, so a shell may use it. */
function isScheduling({ parent }: ts.Identifier, pure: boolean): boolean {
  return !pure && ts.isPropertyAccessExpression(parent) && parent.name.text === 'nextTick'
}

function impureSyntax(file: SourceFile, pure: boolean): string[] {
  const found: string[] = []
  const names = pure ? pureNames : shellNames
  walk(file.syntax, (node) => {
    const where = `${file.path}:${lineOf(file.syntax, node)}`
    if (pure && (node.kind === ts.SyntaxKind.AwaitExpression || node.kind === ts.SyntaxKind.AsyncKeyword))
      found.push(`${where}: a pure folder uses async or await; return effects instead`)
    if (
      ts.isIdentifier(node) &&
      names.has(node.text) &&
      isGlobalUse(node) &&
      !isConversion(node) &&
      !isScheduling(node, pure)
    ) {
      found.push(
        `${where}: ${node.text} is not allowed in ${folderOf(file.path)}; inject a dependency from lib/common/deps.ts`,
      )
    }
    if (ts.isPropertyAccessExpression(node) && node.getText(file.syntax) === 'Math.random') {
      found.push(`${where}: Math.random is not allowed here; take a Random (lib/common/deps.ts) as an argument`)
    }
  })
  return found
}

/** Returns whether an identifier refers to a global, rather than naming a member or a declaration. */
function isGlobalUse(node: ts.Identifier): boolean {
  const parent = node.parent
  if (ts.isPropertyAccessExpression(parent)) return parent.expression === node
  if (ts.isQualifiedName(parent)) return parent.left === node
  const declares =
    ts.isPropertyAssignment(parent) ||
    ts.isPropertySignature(parent) ||
    ts.isPropertyDeclaration(parent) ||
    ts.isMethodSignature(parent) ||
    ts.isMethodDeclaration(parent) ||
    ts.isBindingElement(parent) ||
    ts.isParameter(parent) ||
    ts.isVariableDeclaration(parent) ||
    ts.isFunctionDeclaration(parent) ||
    ts.isImportSpecifier(parent) ||
    ts.isShorthandPropertyAssignment(parent)
  return !declares || (parent as { readonly initializer?: ts.Node }).initializer === node
}

/**
 * Packages may be imported only in their listed folders, and must be in package.json unless only types are imported.
 */
export function packages(dependencies: ReadonlySet<string>): Rule {
  return (files) =>
    files.flatMap((file) =>
      file.imports.flatMap((one) => {
        const where = `${file.path}:${one.line}`
        if (one.target !== undefined || folderOf(file.path) === 'test') return []
        if (one.specifier.startsWith('node:')) {
          const homes = outsideModules[one.specifier]
          return homes === undefined || within(file.path, homes)
            ? []
            : [`${where}: ${one.specifier} is not allowed here; allowed folders: ${homes.join(', ') || 'none'}`]
        }
        const name = one.specifier
          .split('/')
          .slice(0, one.specifier.startsWith('@') ? 2 : 1)
          .join('/')
        const homes = packageHomes[name]
        if (homes === undefined) return [`${where}: package ${name} is not listed in test/tidy/package-homes.ts`]
        if (!within(file.path, homes)) return [`${where}: package ${name} may be imported only in ${homes.join(', ')}`]
        return one.typeOnly || dependencies.has(name)
          ? []
          : [`${where}: package ${name} is neither a dependency nor listed in bin/build/bundled-packages.js`]
      }),
    )
}

const headerOf = (file: SourceFile): string => /^(?:#!.*\n)?\s*\/\*\*[\s\S]*?\*\//.exec(file.text)?.[0] ?? ''

/** Source files must have a header comment, and no file may exceed the line limit. */
export const fileSize: Rule = (files) =>
  files.flatMap((file) => {
    const header = headerOf(file)
    const found: string[] = []
    if (header === '' && !file.path.startsWith('test/'))
      found.push(`${file.path}:1: the header is missing; start the file with a /** comment */ that describes it`)
    if (file.lines.length > longestFile) {
      found.push(`${file.path}: ${file.lines.length} lines exceed the limit of ${longestFile}; split the file`)
    }
    return found
  })

/** Functions must not exceed the line limit. */
export const functionSize: Rule = (files) => {
  const found: string[] = []
  for (const file of files) {
    const limit = file.path.startsWith('test/') ? longestFunction.tests : longestFunction.sources
    walk(file.syntax, (node) => {
      if (!ts.isFunctionLike(node) || !('body' in node) || node.body === undefined) return
      const first = lineOf(file.syntax, node)
      const lines = file.syntax.getLineAndCharacterOfPosition(node.getEnd()).line + 2 - first
      if (lines <= limit) return
      found.push(`${file.path}:${first}: ${functionName(node)} has ${lines} lines, but the limit is ${limit}; split it`)
    })
  }
  return found
}

function functionName(node: ts.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor'
  if (node.name !== undefined) return node.name.getText()
  const parent = node.parent
  return ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent) ? parent.name.getText() : 'function'
}

/** Only the files in `registries` may re-export. */
export const barrels: Rule = (files) =>
  files.flatMap((file) => {
    if (registries.includes(file.path)) return []
    return file.imports
      .filter((one) => one.reexport)
      .map((one) => `${file.path}:${one.line}: re-exports ${one.specifier}; import that file directly instead`)
  })

/** Exports of the public entry points, and of the files that they re-export from, have doc comments. */
export const documented: Rule = (files) => {
  const entryPoints = files.filter(({ path }) => publicEntryPoint.test(path))
  const reexported = entryPoints.flatMap(({ imports }) => imports.filter(({ reexport }) => reexport))
  const publicPaths = new Set([...entryPoints.map(({ path }) => path), ...reexported.map(({ target }) => target)])
  return files.flatMap((file) => {
    if (!publicPaths.has(file.path)) return []
    return file.syntax.statements
      .filter((node) => ts.canHaveModifiers(node) && ts.getModifiers(node)?.some(isExport) === true)
      .filter((node, at, all) => ts.getJSDocCommentsAndTags(node).length === 0 && !isOverload(node, all[at - 1]))
      .map((node) => `${file.path}:${lineOf(file.syntax, node)}: this public export has no doc comment`)
  })
}

/** The doc comment of the first signature covers all overloads. */
const isOverload = (node: ts.Node, before: ts.Node | undefined): boolean =>
  ts.isFunctionDeclaration(node) &&
  before !== undefined &&
  ts.isFunctionDeclaration(before) &&
  before.name?.text === node.name?.text

const isExport = ({ kind }: ts.ModifierLike): boolean => kind === ts.SyntaxKind.ExportKeyword

/** Comment lines have the same length limit as code. */
export const width: Rule = (files) =>
  files.flatMap(({ path, lines }) =>
    lines.flatMap((line, index) =>
      line.length > widestComment && /^\s*(\/\*\*|\*|\/\/) /.test(line) && !line.includes('https://')
        ? [`${path}:${index + 1}: ${line.length} characters exceed the comment limit of ${widestComment}`]
        : [],
    ),
  )

/** Every file must be reachable from the program, or, if it is in test/, from a test or a script in package.json. */
export const reachable =
  (scripts: readonly string[]): Rule =>
  (files) => {
    const graph = graphOf(files)
    const paths = files.map((file) => file.path)
    const starts = paths.filter(
      (path) => entries.some((entry) => entry.test(path)) || scripts.some((script) => script.includes(path)),
    )
    const byProgram = spread(
      graph,
      starts.filter((path) => !path.startsWith('test/')),
    )
    const byTests = spread(graph, starts)
    const used = (path: string): boolean => byProgram.has(path) || (path.startsWith('test/') && byTests.has(path))
    return paths
      .filter((path) => !used(path))
      .map((path) => `${path}: ${byTests.has(path) ? 'only tests use it' : 'nothing imports it'}; use it or delete it`)
  }

/** Code must not bypass the type checker, and must use only erasable syntax. */
export const types: Rule = (files) =>
  files.flatMap((file) => {
    const found: string[] = []
    walk(file.syntax, (node) => {
      const line = lineOf(file.syntax, node)
      if (node.kind === ts.SyntaxKind.AnyKeyword)
        found.push(`${file.path}:${line}: "any" is not allowed; use a specific type, or narrow "unknown"`)
      if (ts.isEnumDeclaration(node) || ts.isParameterPropertyDeclaration(node, node.parent))
        found.push(`${file.path}:${line}: enums and parameter properties are not allowed; use erasable syntax`)
      if (!file.path.startsWith('test/') && isDoubleCast(node) && !commented(file, line)) {
        found.push(
          `${file.path}:${line}: "as unknown as" bypasses the type checker; avoid the cast, or explain it in a comment above`,
        )
      }
    })
    return found
  })

function isDoubleCast(node: ts.Node): boolean {
  return (
    ts.isAsExpression(node) &&
    ts.isAsExpression(node.expression) &&
    node.expression.type.kind === ts.SyntaxKind.UnknownKeyword
  )
}

const commented = (file: SourceFile, line: number): boolean =>
  file.lines.slice(Math.max(0, line - 4), line).some((text) => /\/\/|\*\/|^\s*\*/.test(text))

/** Strict replacements for those assertions of tap that coerce types, or accept a part of an array or of a string. */
const looseAssertions: readonly (readonly [loose: RegExp, strict: string])[] = [
  [/^(match(Only)?(Strict)?|has(Strict)?|resolveMatch)$/, 'assertMatch'],
  [/^not(Match(Only)?(Strict)?|Has(Strict)?)$/, 'assertExcludes'],
  [/^same$/, 't.strictSame'],
  [/^notSame$/, 't.strictNotSame'],
  [/^throws$/, 'assertThrows'],
  [/^rejects$/, 'assertRejects'],
]

/** Tests do not use the loose assertions of tap. */
export const strictAssertions: Rule = (files) =>
  files.flatMap((file) => {
    if (!file.path.startsWith('test/')) return []
    const found: string[] = []
    walk(file.syntax, (node) => {
      if (!ts.isPropertyAccessExpression(node) || !/^(t|tap)$/.test(node.expression.getText(file.syntax))) return
      const [, strict] = looseAssertions.find(([loose]) => loose.test(node.name.text)) ?? []
      if (strict === undefined) return
      const where = `${file.path}:${lineOf(file.syntax, node)}`
      found.push(`${where}: t.${node.name.text} compares loosely; use ${strict} (see test/support/assertions.ts)`)
    })
    return found
  })

/** Code that works on only some operating systems, or that asks which one it runs on. */
const platformSpecific: readonly (readonly [kind: ts.SyntaxKind, pattern: RegExp])[] = [
  [ts.SyntaxKind.PropertyAccessExpression, /^(process|os)\.platform$/],
  [ts.SyntaxKind.ImportDeclaration, /\b(platform|type)\b(?! \w).*'node:(os|process)'$|\/platform\/system\.ts'$/],
  [ts.SyntaxKind.CallExpression, /^process\.kill\(-/],
  ...[ts.SyntaxKind.StringLiteral, ts.SyntaxKind.NoSubstitutionTemplateLiteral, ts.SyntaxKind.TemplateExpression].map(
    (kind) => [kind, /^.(\/proc\b|\/bin\/|SIG(?!INT|TERM|KILL)[A-Z0-9]{3,6}.$)/] as const,
  ),
]

/** Only lib/platform may depend on the operating system. Types may name any signal. */
export const portability: Rule = (files) =>
  files.flatMap((file) => {
    if (within(file.path, ['lib/platform', 'test'])) return []
    const found: string[] = []
    walk(file.syntax, (node) => {
      const isSpecific = platformSpecific.some(([kind, text]) => node.kind === kind && text.test(node.getText()))
      if (!isSpecific || ts.isLiteralTypeNode(node.parent)) return
      const where = `${file.path}:${lineOf(file.syntax, node)}`
      found.push(`${where}: ${node.getText()} depends on the operating system; call a function of lib/platform instead`)
    })
    return found
  })

/** The folders that handle the values of records, and their files that parse something else with JSON.parse. */
const valueFolders = [
  'lib/sql',
  'lib/tools/sql',
  'lib/tools/connect/converters.ts',
  'lib/tools/connect/transforms',
  'lib/tools/connect/registry',
  'lib/client/schemas/registry-codec.ts',
]
const ownJsonReaders = ['lib/tools/sql/continuous/output-records.ts', 'lib/tools/sql/continuous/stored-values.ts']

/** Only lib/values represents exact numbers, parses the JSON of records, and names the headers that describe them. */
export const values: Rule = (files) =>
  files.flatMap((file) => {
    if (!within(file.path, ['lib']) || within(file.path, ['lib/values'])) return []
    const readsValues = within(file.path, valueFolders) && !ownJsonReaders.includes(file.path)
    const found: string[] = []
    walk(file.syntax, (node) => {
      const isCopy =
        (ts.isClassDeclaration(node) && /(Number|Decimal)$/.test(node.name?.text ?? '')) ||
        (ts.isStringLiteral(node) && /^__(\w+_schema_id|samsa\.(types|key))$/.test(node.text)) ||
        (readsValues && ts.isPropertyAccessExpression(node) && node.getText() === 'JSON.parse')
      if (isCopy) found.push(`${file.path}:${lineOf(file.syntax, node)}: use the definition in lib/values instead`)
    })
    return found
  })

/** Names of files and declarations must not be generic. */
export const names: Rule = (files) =>
  files.flatMap((file) => {
    const found = emptyNames.test(file.path)
      ? [`${file.path}: the name is too generic; name the file after what it does`]
      : []
    walk(file.syntax, (node) => {
      const declares = ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)
      if (declares && node.name !== undefined && emptyNames.test(node.name.text)) {
        found.push(
          `${file.path}:${lineOf(file.syntax, node)}: ${node.name.text} is too generic; name it after what it does`,
        )
      }
    })
    return found
  })
