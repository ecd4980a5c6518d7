/** Finds the files on which the result of a test can depend. */
import { existsSync, readdirSync } from 'node:fs'
import * as hidden from './hidden-dependencies.js'
import { importGraph } from './import-graph.js'
import { mentionsIn } from './mentions.js'
import { filesIn } from './project-files.js'
import { isNamed } from './test-names.js'

const isCode = (path) => /(?<!\.d)\.tsx?$/.test(path)
const isTest = (path) => /\.(test|bench)\.ts$/.test(path)

/** A test can bundle a source file that it names, but only searches the text of a source folder. */
const isLoadable = (prefix) => isCode(prefix) || !/^(lib|raft|storage|bin)\//.test(prefix)

function memoize(compute) {
  const results = new Map()
  return (key) => results.get(key) ?? results.set(key, compute(key)).get(key)
}

/** Returns a pattern for the names of the command in a folder. It matches only whole words of a command line. */
const commandWord = memoize((folder) => {
  const names = [folder, ...(hidden.otherCommandNames[folder] ?? [])]
  return new RegExp(`(^|[\\s'"])(kafka-)?(${names.join('|')})(\\.sh)?($|[\\s'";)])`)
})

/** Returns the pattern that a test must mention to trigger an import, or undefined if every test triggers it. */
function wordFor(from, { path, isLazy }) {
  const command = /^lib\/tools\/cli\/([^/]+)\/command\.ts$/.exec(path)?.[1]
  if (command !== undefined && hidden.dispatchers.includes(from)) return { word: commandWord(command), isCommand: true }
  if (!isLazy) return undefined
  if (from === hidden.commandOfAllLines) return { word: commandWord('exec'), isCommand: true }
  return hidden.lazyFeatures.find((feature) => from.startsWith(feature.from) && path.startsWith(feature.path))
}

/** Returns the paths in a string, which may be incomplete. A built fixture stands for its source. */
const pathsIn = (mention) =>
  Array.from(
    mention.matchAll(/(?<![\w/-])(?:\.\.?\/)*((?:dist-test|test|lib|raft|storage|docs|bin)\/[\w./-]*|[A-Z]+\.md)/g),
    ([, path]) => path.replace(/^dist-(test\/.+)\.js$/, '$1.ts'),
  ).filter((path) => !path.startsWith('dist-test/'))

/** Reads the project, and returns the dependencies of each of its files. */
async function readProject() {
  const pages = readdirSync('.').filter((name) => name.endsWith('.md'))
  const files = [...pages, ...['bin', 'docs', 'lib', 'raft', 'storage', 'test'].filter(existsSync).flatMap(filesIn)]
  const graph = await importGraph(files.filter(isCode))
  const startingWith = memoize((prefix) => files.filter((path) => path.startsWith(prefix) && !isTest(path)))
  const mentionsOf = memoize((file) =>
    (file.startsWith('test/') && isCode(file)) || /\.(md|py|java|go|sh|ya?ml)$|Dockerfile$/.test(file)
      ? mentionsIn(file)
      : [],
  )
  const prefixesOf = memoize((file) => (file.startsWith('test/') ? mentionsOf(file).flatMap(pathsIn) : []))
  const edgesOf = memoize((file) => {
    const launched = (hidden.launches[file] ?? []).flatMap(startingWith).map((path) => ({ path, isLazy: true }))
    const imported = [...(graph.get(file) ?? []), ...launched].map((edge) => ({ ...wordFor(file, edge), ...edge }))
    const usesBuild = file.startsWith('test/') && mentionsOf(file).some((text) => hidden.namesBuild.test(text))
    const named = prefixesOf(file).filter(isLoadable).flatMap(startingWith)
    return [...imported, ...named.map((path) => ({ path })), ...(usesBuild ? hidden.buildEntries : [])]
  })
  const listsCommands = (file) =>
    file.startsWith('test/') &&
    !hidden.commandRunners.includes(file) &&
    graph.get(file)?.some(({ path }) => hidden.commandLists.includes(path))
  return { edgesOf, mentionsOf, prefixesOf, listsCommands }
}

/** Returns the files that `start` leads to, each with the file that has led to it. */
function reach(start, edgesOf, isFollowed) {
  const files = new Map([[start, undefined]])
  for (const file of files.keys())
    for (const edge of edgesOf(file)) if (!files.has(edge.path) && isFollowed(edge)) files.set(edge.path, file)
  return files
}

/**
 * Returns a function that finds the dependencies of a test: the `files` that it can load, the `prefixes` that it names,
 * and the paths that it `reads` according to the table. The last two also cover deleted files.
 */
export async function readDependencies() {
  const { edgesOf, mentionsOf, prefixesOf, listsCommands } = await readProject()
  return (test) => {
    const start = `test/${test}.test.ts`
    const ownFiles = [...reach(start, edgesOf, ({ word }) => word === undefined).keys()]
    const text = ownFiles.flatMap(mentionsOf).join('\n')
    const isMentioned = memoize((word) => word.test(text))
    const runsAnyCommand = ownFiles.some(listsCommands) || hidden.adviceTests.some((name) => isNamed(test, name))
    const isFollowed = ({ word, isCommand }) => word === undefined || (isCommand && runsAnyCommand) || isMentioned(word)
    return {
      files: reach(start, edgesOf, isFollowed),
      prefixes: ownFiles.flatMap(prefixesOf),
      reads: ownFiles.flatMap((file) => hidden.reads[file] ?? []),
    }
  }
}
