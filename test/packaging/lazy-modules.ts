/**
 * Loads every module that an installed build imports lazily, with the loader that the build uses for it. Other tests
 * import the source, in which a module can have other exports than in the bundle.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import ts from 'typescript'

interface LazyImport {
  /** The importing file, relative to dist/. */
  readonly importer: string
  readonly specifier: string
  /** The exports that the importer reads next to the import. */
  readonly names: readonly string[]
}

/** The form that `import()` has in the CommonJS chunks. */
const convertedImport = /^Promise\.resolve\(\)\.then\(\(\)=>__toESM\(require\("([^"]+)"\)(,1)?\)\)$/

function specifierOf(node: ts.CallExpression): string | undefined {
  const [argument] = node.arguments
  if (node.expression.kind === ts.SyntaxKind.ImportKeyword)
    return ts.isStringLiteral(argument) ? argument.text : undefined
  return node.getWidth() < 200 ? convertedImport.exec(node.getText().replaceAll(/\s/g, ''))?.[1] : undefined
}

function namesRead(node: ts.Node): string[] {
  const { parent } = node
  if (ts.isAwaitExpression(parent) || ts.isParenthesizedExpression(parent)) return namesRead(parent)
  if (ts.isPropertyAccessExpression(parent)) return ts.isCallExpression(node) ? [] : [parent.name.text]
  if (!ts.isVariableDeclaration(parent) || !ts.isObjectBindingPattern(parent.name)) return []
  return parent.name.elements.map(({ propertyName, name }) => (propertyName ?? name).getText())
}

function lazyImportsOf(dist: string): LazyImport[] {
  const imports: LazyImport[] = []
  // The walk starts at the files without a hash, because a clone's dist/ still has the chunks of earlier builds.
  const files = readdirSync(dist, { recursive: true }) as string[]
  const reached = new Set(files.filter((name) => /(?<!-[A-Z\d]{8})\.js$/.test(name) && dirname(name) !== 'page'))
  for (const importer of reached) {
    const text = readFileSync(join(dist, importer), 'utf8')
    for (const [, chunk] of text.matchAll(/"(\.[./\w-]+-[A-Z\d]{8}\.js)"/g)) reached.add(join(dirname(importer), chunk))
    if (!/\bimport\(|__toESM\(\s*require\(/.test(text)) continue
    const visit = (node: ts.Node): void => {
      const specifier = ts.isCallExpression(node) ? specifierOf(node) : undefined
      if (specifier !== undefined) imports.push({ importer, specifier, names: namesRead(node) })
      ts.forEachChild(node, visit)
    }
    visit(ts.createSourceFile(importer, text, ts.ScriptTarget.Latest, true))
  }
  return imports
}

/** The bundler hides the named exports of a CommonJS package, so an importer of such a chunk must read `default`. */
const probe = `
const { createRequire } = require('node:module')
const { dirname, join } = require('node:path')
const { pathToFileURL } = require('node:url')
const loaders = new Map()
function load({ importer, specifier }) {
  const path = join(dist, importer)
  if (!/^(bin|testing)$/.test(dirname(importer)))
    return import(specifier.startsWith('.') ? new URL(specifier, pathToFileURL(path)).href : resolved(path, specifier))
  if (!loaders.has(dirname(path))) {
    const create = new Function('require', '__dirname', loaderSource + '; return new chunks.ChunkLoader("probe")')
    loaders.set(dirname(path), create(createRequire(path), dirname(path)))
  }
  return loaders.get(dirname(path)).load(specifier)
}
const resolved = (path, name) => (name.startsWith('node:') ? name : pathToFileURL(createRequire(path).resolve(name)).href)
async function main() {
  const problems = []
  for (const lazy of imports) {
    try {
      const module = await load(lazy)
      const exported = Object.keys(module).filter((name) => name !== '__esModule')
      const missing = lazy.names.filter((name) => module[name] === undefined)
      if (missing.length > 0) throw new Error('it does not export ' + missing)
      if (exported.join() === 'default' && !lazy.names.includes('default')) throw new Error('it exports only default')
    } catch (error) {
      problems.push(lazy.importer + ' imports ' + lazy.specifier + ', but ' + error.message)
    }
  }
  console.log(JSON.stringify({ loaded: imports.length, problems }))
}
main()
`

/** Returns a CommonJS program that loads the lazy modules in `dist`, and prints `{loaded, problems}` as JSON. */
export async function lazyModuleProbe(dist: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: ['bin/runtime/chunk-loader.ts'],
    bundle: true,
    platform: 'node',
    format: 'iife',
    globalName: 'chunks',
    write: false,
  })
  const inputs = { dist, imports: lazyImportsOf(dist), loaderSource: outputFiles[0].text }
  return `const { dist, imports, loaderSource } = ${JSON.stringify(inputs)}\n${probe}`
}
