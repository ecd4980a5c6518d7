/** Checks the project's structure: imports between folders, purity, and the length of files and functions. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { assertMatch } from '../support/assertions.ts'
import { forbiddenWords } from './layers.ts'
import {
  barrels,
  cycles,
  documented,
  fileSize,
  functionSize,
  layers,
  lazyCommands,
  names,
  values,
  packages,
  portability,
  purity,
  reachable,
  type Rule,
  specifiers,
  storageOrder,
  strictAssertions,
  types,
  width,
} from './rules.ts'
import { filesBelow, parse, readSources } from './source-tree.ts'
import { durableWrites } from './durable-writes.ts'
import { bundledPackages } from '../../bin/build/bundled-packages.js'

const sources = readSources()
const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as {
  readonly dependencies: Record<string, string>
  readonly optionalDependencies: Record<string, string>
  readonly devDependencies: Record<string, string>
  readonly scripts: Record<string, string>
}
const dependencies = new Set(Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }))

const rules: Readonly<Record<string, Rule>> = {
  'imports between folders follow the layer table': layers,
  'imports within storage/ follow its layers': storageOrder,
  'relative imports name an existing file': specifiers,
  'there are no import cycles': cycles,
  '--help does not load the client': lazyCommands,
  'pure folders have no side effects, and shells receive the clock and randomness as dependencies': purity,
  'only lib/platform depends on the operating system': portability,
  'packages are imported only in their allowed folders': packages(new Set([...dependencies, ...bundledPackages])),
  'files have a header, and are within the line limit': fileSize,
  'commands and tools write files durably': durableWrites,
  'functions are short': functionSize,
  'only the listed index files re-export': barrels,
  'every file is used': reachable(Object.values(manifest.scripts)),
  'code does not bypass the type checker': types,
  'tests use strict assertions': strictAssertions,
  'names are not generic': names,
  'values have one implementation': values,
  'public exports have doc comments': documented,
  'comments are not too wide': width,
}

for (const [title, rule] of Object.entries(rules)) {
  t.test(title, (t) => {
    t.strictSame(rule(sources), [], title)
    t.end()
  })
}

t.test('each tidy rule detects a sample violation', (t) => {
  const complains = (rule: Rule, path: string, text: string, others: readonly [string, string][] = []): boolean =>
    rule([parse(path, text), ...others.map(([p, x]) => parse(p, x))]).some(
      (line) => line.startsWith(path) || line.includes(path),
    )
  t.ok(complains(layers, 'raft/a.ts', "import type { Store } from '../storage/types.ts'"))
  t.ok(complains(storageOrder, 'storage/journal/a.ts', "import type { A } from '../log/log-state.ts'"))
  t.ok(complains(storageOrder, 'storage/new/a.ts', ''))
  t.ok(complains(layers, 'lib/common/a.ts', "const x = await import('../protocol/apis.ts')"))
  for (const code of [
    "if (process.platform === 'win32') f()",
    "import { platform } from 'node:os'",
    "import { isWindows } from '../lib/platform/system.ts'",
    'read(`/proc/${pid}/status`)',
    "spawn('/bin/sh')",
    "child.kill('SIGSTOP')",
    "process.kill(-pid, 'SIGKILL')",
  ])
    t.ok(complains(portability, 'storage/a.ts', code), code)
  t.ok(complains(specifiers, 'raft/a.ts', "import { b } from './b.js'"))
  t.ok(complains(cycles, 'raft/a.ts', "import { b } from './b.ts'", [['raft/b.ts', "import type { a } from './a.ts'"]]))
  t.ok(complains(cycles, 'raft/a.ts', "import('./b.ts')", [['raft/b.ts', "import type { a } from './a.ts'"]]))
  const handler: [string, string][] = [['lib/tools/cli/a/run.ts', "import type { Flags } from './command.ts'"]]
  t.ok(complains(cycles, 'lib/tools/cli/a/command.ts', "import('./run.ts')", handler))
  const code: [string, string][] = [['lib/tools/cli/b.ts', "import { Cluster } from '../../client/cluster.ts'"]]
  t.ok(complains(lazyCommands, 'lib/tools/cli/a/command.ts', "import { b } from '../b.ts'", code))
  t.notOk(
    complains(lazyCommands, 'lib/tools/cli/a/command.ts', "import type { B } from '../b.ts'; import('../b.ts')", code),
  )
  t.ok(complains(purity, 'raft/a.ts', 'export const f = (): number => Date.now()'))
  t.ok(complains(purity, 'raft/a.ts', 'export async function f() {}'))
  t.ok(complains(purity, 'raft/a.ts', "import { readFileSync } from 'node:fs'"))
  t.ok(complains(purity, 'lib/node/server/a.ts', 'setTimeout(() => undefined, 1)'))
  t.ok(complains(purity, 'lib/node/server/a.ts', 'export const x = Math.random()'))
  t.notOk(
    complains(purity, 'lib/node/server/a.ts', 'export const x = (y: { process: () => void }): void => y.process()'),
  )
  t.ok(complains(packages(dependencies), 'lib/node/broker/a.ts', "import { Level } from 'level'"))
  t.ok(complains(packages(dependencies), 'lib/node/broker/a.ts', "import x from 'left-pad'"))
  t.ok(complains(fileSize, 'raft/a.ts', 'export const a = 1\n'))
  t.ok(complains(fileSize, 'raft/a.ts', `/** Sends one long poll. */\n${'\n'.repeat(600)}`))
  t.ok(complains(functionSize, 'raft/a.ts', `export function f() {${'\n'.repeat(71)}}`))
  const entryPoint = [['lib/client/index.ts', "export { a } from './a.ts'"]]
  t.ok(complains(documented, 'lib/client/a.ts', 'export const a = 1', entryPoint))
  t.notOk(complains(documented, 'lib/client/a.ts', '/** The first. */\nexport const a = 1', entryPoint))
  t.notOk(complains(documented, 'raft/a.ts', 'export const a = 1', entryPoint))
  t.ok(complains(width, 'raft/a.ts', `// ${'x'.repeat(120)}`))
  t.ok(complains(barrels, 'raft/a.ts', "export { b } from './b.ts'"))
  t.ok(complains(reachable([]), 'lib/tools/cli/a.ts', 'export const a = 1'))
  t.ok(complains(types, 'raft/a.ts', 'export const a = (x: any) => x'))
  t.ok(complains(types, 'raft/a.ts', 'export const a = 1 as unknown as string'))
  for (const name of ['match', 'has', 'hasStrict', 'same', 'notMatch', 'notHas', 'notSame', 'throws', 'rejects'])
    t.ok(complains(strictAssertions, 'test/a.test.ts', `t.${name}(a, b)`), name)
  t.notOk(complains(strictAssertions, 'test/a.test.ts', 't.strictSame(text.match(a), set.has(b))'))
  t.ok(complains(values, 'lib/sql/a.ts', 'JSON.parse(text)'))
  t.ok(complains(values, 'lib/web/a.ts', 'class ExactNumber {}'))
  t.ok(complains(names, 'raft/helpers.ts', ''))
  t.end()
})

t.test('no file contains machine-specific paths, registry hosts or suppressed type errors', (t) => {
  const complaints: string[] = []
  for (const path of filesBelow('')) {
    if (path === 'LICENSE') continue
    const lines = readFileSync(path, 'utf8').split('\n')
    for (const { pattern, why } of forbiddenWords) {
      lines.forEach((line, index) => {
        if (pattern.test(line)) complaints.push(`${path}:${index + 1}: ${why}`)
      })
    }
  }
  t.strictSame(complaints, [], 'nothing to complain of')
  t.end()
})

t.test('dependencies have exact versions, unless an indirect dependency requires them as peers', (t) => {
  // Users get the newest indirect dependencies, and any release of those may require a newer peer.
  const peers = Object.entries(JSON.parse(readFileSync('package-lock.json', 'utf8')).packages)
    .filter(([folder, { dev }]) => folder !== '' && !dev && !dependencies.has(folder.replace('node_modules/', '')))
    .flatMap(([, { peerDependencies = {} }]) => Object.keys(peerDependencies))
  for (const group of [manifest.dependencies, manifest.optionalDependencies, manifest.devDependencies]) {
    for (const [name, version] of Object.entries(group))
      assertMatch(t, version, peers.includes(name) ? /^\^\d+\.\d+\.\d+$/ : /^(npm:\S+@)?\d+\.\d+\.\d+(-r\.\d+)?$/, name)
  }
  t.end()
})

t.test('the rule for durable writes detects each way to write', async (t) => {
  const samples = [
    "import { writeFile } from 'node:fs/promises'",
    "import { renameSync } from 'node:fs'",
    "open(path, 'wx')",
    "open(path, 'r')",
  ]
  t.strictSame(
    samples.map((text) => durableWrites([parse('lib/tools/a.ts', text)]).length),
    [1, 1, 1, 0],
  )
})
