/** Checks the documentation against the project: links, files, scripts, and every `samsa` command with its flags. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import type { Command } from 'commander'
import t from 'tap'
import { makeProgram } from '../../lib/tools/cli/program.ts'
import { pageSection } from '../support/pages.ts'
import { filesBelow } from './source-tree.ts'
import { normalizeArguments } from '../../lib/tools/cli/shared/aliases.ts'

const longestLine = 160
const program = makeProgram()
const scripts = (JSON.parse(readFileSync('package.json', 'utf8')) as { readonly scripts: Record<string, string> })
  .scripts

/** Returns the anchors that GitHub generates for a page's headings. */
function anchorsOf(text: string): ReadonlySet<string> {
  const headings = text.replaceAll(/^```[^]*?^```/gm, '').matchAll(/^#+ (.*)$/gm)
  return new Set(
    [...headings].map(([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
        .replaceAll(' ', '-'),
    ),
  )
}

/** The documentation in the npm package. Its links must work there too, where the source is missing. */
const packed = /^(docs($|[\\/])|(README|CHANGELOG|CONTRIBUTING)\.md$|LICENSE$|NOTICE$|llms\.txt$)/

function brokenLinks(path: string, line: string): string[] {
  return [...line.matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = '']) => {
    if (/^[a-z]+:/.test(link)) return []
    const [file = '', anchor] = link.split('#')
    const target = file === '' ? path : normalize(join(dirname(path), file))
    if (!existsSync(target)) return [`link to ${link}, which does not exist`]
    if (packed.test(path) && !packed.test(target))
      return [`link to ${link}, which is not in the npm package; write its path as code instead`]
    return anchor === undefined || anchorsOf(readFileSync(target, 'utf8')).has(anchor)
      ? []
      : [`link to ${link}: ${target} has no such heading`]
  })
}

function missingNames(line: string): string[] {
  const files = [...line.matchAll(/`((?:bin|lib|raft|storage|test|docs)\/[\w./-]+\.(?:ts|md|txt|proto))`/g)].map(
    ([, file = '']) => file,
  )
  const named = [...line.matchAll(/\bnpm run ([\w:-]+)/g)].map(([, script = '']) => script)
  return [
    ...files.filter((file) => !existsSync(file)).map((file) => `names ${file}, which does not exist`),
    ...named
      .filter((script) => scripts[script] === undefined)
      .map((script) => `npm run ${script} is not a script in package.json`),
  ]
}

/** Returns an error message if a `samsa` command line has an unknown subcommand or flag, and otherwise undefined. */
function commandFault(words: readonly string[]): string | undefined {
  let command: Command = program
  // `ui` is the only alias that the documentation may use, because its flags select the command.
  for (const word of words[0] === 'ui' ? normalizeArguments(program, words) : words) {
    if (word === '--') return undefined // The remaining words are the command that `samsa exec` runs.
    const next = command.commands.find((each) => each.name() === word)
    if (next !== undefined) command = next
    else if (word.startsWith('-')) {
      if (command._defaultCommandName) command = command._findCommand(command._defaultCommandName)
      const flag = word.replace(/=.*/, '')
      const own = command.options.flatMap(({ long, short }) => [long, short])
      const known = [...own, '--help', '-h', ...(command === program ? ['--version', '--all'] : [])]
      if (!known.includes(flag) && !/^-\d/.test(flag)) return `${command.name()} has no ${flag}`
    } else if (command._defaultCommandName) command = command._findCommand(command._defaultCommandName)
    else if (command.commands.length > 0) return `${command.name()} has no command ${word}`
  }
  return undefined
}

/** Checks the `samsa` commands in a line of a code block, or in the inline code of a line of text. */
function wrongCommands(line: string, isBlock: boolean): string[] {
  const codes = isBlock ? [line] : [...line.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code)
  return codes.flatMap((code) =>
    [...code.matchAll(/(?:^|[$;&|(=]|npx) *samsa ((?:'[^']*'|"[^"]*"|[^|;&<>#()'"])*)/g)].flatMap(([, words = '']) => {
      const fault = commandFault(
        words
          .replaceAll(/ {3,}.*/g, '')
          .replaceAll(/'[^']*'|"[^"]*"/g, 'TEXT')
          .replaceAll(/[[\]]/g, ' ')
          .split(/\s+/)
          .filter((word) => /^[\w-]/.test(word)),
      )
      return fault === undefined ? [] : [`"samsa ${words.trim()}": ${fault}`]
    }),
  )
}

function complaintsAbout(path: string, text: string): string[] {
  let isBlock = false
  return text.split('\n').flatMap((line, index) => {
    if (line.startsWith('```')) isBlock = !isBlock
    const isLong = !isBlock && !line.startsWith('|') && line.length > longestLine
    const complaints = [
      ...(isLong ? [`${line.length} characters exceed the limit of ${longestLine}; write one sentence per line`] : []),
      ...(isBlock ? [] : brokenLinks(path, line)),
      ...missingNames(line),
      ...wrongCommands(line, isBlock),
    ]
    return complaints.map((complaint) => `${path}:${index + 1}: ${complaint}`)
  })
}

/** Finds missing pages and headings in text without Markdown links, such as a message, a help text or a comment. */
function staleReferences(text: string): string[] {
  const references = text.matchAll(/(?:"([^"\n]+)" in )?(?<![\w/])(docs\/[\w/-]+\.\w+(?:#[\w-]+)?)/g)
  return [...references].flatMap(([, heading, target]) => {
    const anchor = heading === undefined ? '' : `#${[...anchorsOf(`# ${heading}`)][0]}`
    return brokenLinks('README.md', `](${target}${anchor})`)
  })
}

t.test('links, files, scripts and commands in the documentation exist', (t) => {
  const pages = filesBelow('').filter((path) => path.endsWith('.md') || path === 'llms.txt')
  t.strictSame(
    pages.flatMap((path) => complaintsAbout(path, readFileSync(path, 'utf8'))),
    [],
  )
  t.end()
})

t.test('messages, help texts, alerts and comments name pages and headings that exist', async (t) => {
  const files = ['.ci', '.github', 'bin', 'docs', 'lib', 'raft', 'storage', 'test'].flatMap(filesBelow)
  const sources = files.filter((path) => !/\.(pyc|png|gz)$/.test(path) && path !== 'test/tidy/documents.test.ts')
  t.strictSame(
    sources.flatMap((path) => staleReferences(readFileSync(path, 'utf8')).map((fault) => `${path}: ${fault}`)),
    [],
  )
  for (const text of ['see docs/nothing.md.', '(docs/README.md#nothing)', 'see "No heading" in docs/README.md'])
    t.equal(staleReferences(text).length, 1, text)
})

t.test('the index links to every page, so each is at most two links from README.md', async (t) => {
  const index = readFileSync('docs/README.md', 'utf8')
  const pages = filesBelow('docs').filter((path) => path.endsWith('.md'))
  t.strictSame(
    pages.filter((path) => !index.includes(`](${path.slice('docs/'.length)})`)),
    ['docs/README.md'],
  )
})

t.test('the versions and results in README.md appear side by side in the benchmarks', async (t) => {
  const rows = pageSection('README.md', '## Benchmarks').matchAll(/^\| [^|]+(\|.*)$/gm)
  const pairs = [...rows].map(([, cells]) => cells.replaceAll(/ [a-z/]+( \(still warming up\))? \|/gi, ' |'))
  const benchmarks = readFileSync('docs/reference/benchmarks.md', 'utf8')
  t.ok(pairs.length >= 5, 'the table is found')
  t.strictSame(
    pairs.filter((pair) => !benchmarks.includes(pair)),
    [],
  )
})

t.test('each documentation check detects a sample violation', (t) => {
  for (const line of [
    'See [this](nothing.md).',
    'See [this](LICENSE#nothing).',
    'See [this](raft/raft.ts).',
    '`lib/nothing.ts`',
    'npm run nothing',
    'x'.repeat(longestLine + 1),
    '`samsa nothing`',
    '`samsa topic nothing`',
    '`samsa up --nothing`',
    '```\n$ samsa produce t --nothing < FILE\n```',
    '```\nseq 9 | npx samsa produce --nothing\n```',
  ])
    t.equal(complaintsAbout('README.md', line).length, 1, line.slice(0, 60))
  t.strictSame(complaintsAbout('README.md', "`samsa consume t --format '%k|%v' --from -10 | sort --unique`"), [])
  t.end()
})
