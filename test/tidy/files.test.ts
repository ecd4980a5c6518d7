/** Checks that the repository has no stray files: nothing unknown at the top level, and nothing large or binary. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import t from 'tap'
import { filesBelow } from './source-tree.ts'

const topLevel = new Set([
  ...['.ci', '.github', 'bin', 'docs', 'lib', 'raft', 'storage', 'test'].map((folder) => `${folder}/`),
  ...['.gitattributes', '.gitignore', '.npmrc', '.oxfmtrc.json', '.oxlintrc.json'],
  ...['CHANGELOG.md', 'CONTRIBUTING.md', 'LICENSE', 'NOTICE', 'README.md', 'llms.txt'],
  ...['package.json', 'package-lock.json', 'tsconfig.json'],
])

const maxTextBytes = 100_000

/** The files that may be binary or larger than `maxTextBytes`. Git keeps every version of them forever. */
const exceptions = [
  { path: /^package-lock\.json$/, maxBytes: 400_000 },
  { path: /^docs\/reference\/commands\.md$/, maxBytes: 150_000 },
  { path: /^test\/client\/explain\/recordings\/[\w-]+\.json\.gz$/, maxBytes: 50_000 },
  { path: /^test\/compat\/kafka\/responses\.jsonl\.gz$/, maxBytes: 50_000 },
]

/** Returns the files that Git tracks, so that a user's own files in the clone are ignored. Without Git, returns all. */
function projectFiles(): string[] {
  const git = existsSync('.git') ? spawnSync('git', ['ls-files', '-z'], { encoding: 'utf8' }) : undefined
  return git?.status === 0 ? git.stdout.split('\0').filter((path) => existsSync(path)) : filesBelow('')
}

function problemsOf(path: string, content: Buffer): string[] {
  const exception = exceptions.find((entry) => entry.path.test(path))
  const maxBytes = exception?.maxBytes ?? maxTextBytes
  return [
    ...(topLevel.has(path.replace(/\/.*/, '/')) ? [] : [`${path} is not a known top-level file or folder`]),
    ...(content.length > maxBytes ? [`${path} is larger than ${maxBytes} bytes`] : []),
    ...(exception === undefined && content.includes(0) ? [`${path} is binary`] : []),
  ]
}

/** The names that Windows reserves for devices, with any extension, and the characters that it does not allow. */
const invalidOnWindows = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|[<>:"|?*\\]|[. ]$/i

/** Returns the paths that a clone on macOS or Windows cannot contain, whose file systems ignore case. */
function unportablePaths(paths: readonly string[]): string[] {
  const problems = new Set<string>()
  const spellings = new Map<string, string>()
  for (const path of paths) {
    const names = path.split('/')
    for (const [depth, name] of names.entries()) {
      const prefix = names.slice(0, depth + 1).join('/')
      const folded = prefix.normalize('NFC').toLowerCase()
      const other = spellings.get(folded) ?? prefix
      spellings.set(folded, other)
      if (other !== prefix) problems.add(`${other} and ${prefix} are the same path on macOS and Windows`)
      if (invalidOnWindows.test(name)) problems.add(`${prefix} is not a valid path on Windows`)
    }
  }
  return [...problems]
}

t.test('the repository can be cloned on macOS and Windows', async (t) => {
  t.strictSame(unportablePaths(projectFiles()), [])
  t.strictSame(unportablePaths(['a/B.md', 'a/b.md', 'A/c.md', 'b/aux.ts', 'b/nul/x', 'b/x:y', 'b/x.', 'b/null.ts']), [
    'a/B.md and a/b.md are the same path on macOS and Windows',
    'a and A are the same path on macOS and Windows',
    'b/aux.ts is not a valid path on Windows',
    'b/nul is not a valid path on Windows',
    'b/x:y is not a valid path on Windows',
    'b/x. is not a valid path on Windows',
  ])
})

t.test('the repository has no unexpected, large or binary files', async (t) => {
  const paths = projectFiles()
  t.ok(paths.includes('package.json'), 'the files are found')
  t.strictSame(
    paths.flatMap((path) => problemsOf(path, readFileSync(path))),
    [],
  )
})

t.test('each file check detects a sample violation', async (t) => {
  const text = Buffer.from('text')
  t.strictSame(problemsOf('node.log', text), ['node.log is not a known top-level file or folder'])
  t.strictSame(problemsOf('data/a.ts', text), ['data/a.ts is not a known top-level file or folder'])
  t.strictSame(problemsOf('lib/a.bin', Buffer.alloc(1)), ['lib/a.bin is binary'])
  t.strictSame(problemsOf('lib/a.ts', Buffer.alloc(100_001, 'a')), ['lib/a.ts is larger than 100000 bytes'])
  t.strictSame(problemsOf('package-lock.json', Buffer.alloc(400_001)), [
    'package-lock.json is larger than 400000 bytes',
  ])
})
