/**
 * Installs the tarball of `npm pack` in another project, and checks that the CLI starts, a node accepts connections,
 * and a test suite can import the cluster library.
 */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { transform } from 'esbuild'
import t from 'tap'
import { lazyModuleProbe } from '../packaging/lazy-modules.ts'
import { assertMatch, between } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'
import { installing as env, isOffline, lockedVersions, packSamsa } from '../support/packed.ts'
import { pageSection } from '../support/pages.ts'
import { removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { bundledPackages } from '../../bin/build/bundled-packages.js'
import { awsEnvironment, testKeys } from '../tools/backup/aws-environment.ts'
import { startMoto, withoutMoto } from '../tools/backup/moto.ts'

/** A user's TypeScript file. It has a deliberate type error, because without declarations everything would compile. */
const typedUse = `
import { type Cluster, createCluster } from 'samsa/testing'
await using cluster: Cluster = await createCluster({ nodes: 3, topics: { orders: { partitions: 6 } } })
const brokers: string[] = cluster.brokers
// @ts-expect-error
await cluster.chaos('kiss', brokers[0])
`

/** A user's test, which runs three in-process nodes and sends compressed records through the native codec packages. */
const userTest = `
import { Consumer, Producer } from 'samsa'
import { createCluster } from 'samsa/testing'
const cluster = await createCluster({ nodes: 3, topics: { orders: {} } })
const bootstrapServers = cluster.bootstrap
for (const compression of ['lz4', 'snappy', 'zstd']) {
  const producer = new Producer({ bootstrapServers, compression })
  await producer.send('orders', { value: compression })
  await producer.close()
}
const consumer = new Consumer({ bootstrapServers, topics: ['orders'], autoOffsetReset: 'earliest' })
const values = []
for await (const { value } of consumer) if (values.push(String(value)) === 3) break
await consumer.close()
await cluster.stop()
console.log(cluster.brokers.length, 'nodes:', ...values)
`

/** Package managers other than npm, in the versions that are tested. */
const managers = { pnpm: '12.30.1', yarn: '1.22.22', '@yarnpkg/cli-dist': '4.18.1' }

const overrides = await lockedVersions()

/** The install commands and project files for each package manager. */
const ways: readonly {
  readonly name: string
  readonly command: readonly string[]
  readonly add: readonly string[]
  readonly files?: Readonly<Record<string, string>>
}[] = [
  {
    name: 'pnpm',
    command: ['pnpm/bin/pnpm.mjs'],
    add: ['add'],
    files: { 'pnpm-workspace.yaml': JSON.stringify({ overrides }) },
  },
  { name: 'Yarn 1', command: ['yarn/bin/yarn.js'], add: ['add', '--non-interactive'] },
  {
    name: "Yarn 4 with Plug'n'Play",
    command: ['@yarnpkg/cli-dist/bin/yarn.js'],
    add: ['add'],
    files: { 'yarn.lock': '', '.yarnrc.yml': 'enableTelemetry: false\nenableImmutableInstalls: false\n' },
  },
  {
    name: 'Yarn 4 with node_modules',
    command: ['@yarnpkg/cli-dist/bin/yarn.js'],
    add: ['add'],
    files: {
      'yarn.lock': '',
      '.yarnrc.yml': 'enableTelemetry: false\nenableImmutableInstalls: false\nnodeLinker: node-modules\n',
    },
  },
]

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const { tarball, files } = await packSamsa(folder)

t.test('the package contains the files that users need, and no others', async (t) => {
  for (const path of [
    'dist/bin/samsa.js',
    'dist/LICENSES.txt',
    'dist/sbom.cdx.json',
    'LICENSE',
    'llms.txt',
    'node_modules/classic-level/binding.js',
  ])
    t.ok(files.includes(path), path)
  t.strictSame(
    files.filter((path) => /^(lib|test|raft|storage|dist-test|node_modules\/(esbuild|tap))\/|^dist.*\.map$/.test(path)),
    [],
  )
  const { stdout } = await runChild('tar', ['xzOf', tarball, 'package/package.json'])
  t.strictSame(
    Object.keys(JSON.parse(stdout).scripts).filter((name) => /^((pre|post)?install|prepare)$/.test(name)),
    [],
    'it has no install scripts, which package managers block or warn about',
  )
  t.end()
})

const elsewhere = join(folder, 'elsewhere')
const link = join(elsewhere, 'node_modules/.bin/samsa')

async function checkContents(t) {
  const megabytes = Number.parseInt((await runChild('du', ['-sk', 'node_modules'], { cwd: elsewhere })).stdout) / 1024
  t.ok(megabytes <= 40, `the installation takes ${megabytes.toFixed(1)} MB`)
  const { components } = JSON.parse(await readFile(join(elsewhere, 'node_modules/samsa/dist/sbom.cdx.json'), 'utf8'))
  const { devDependencies } = JSON.parse(await readFile('package.json', 'utf8'))
  const listed = new Set(components.map(({ name, version }) => `${name}@${version}`))
  const missing = bundledPackages.filter((name) => !listed.has(`${name}@${devDependencies[name]}`))
  t.strictSame(missing, [], 'the SBOM lists the bundled libraries')
}

async function loadLazyModules(t) {
  await writeFile(join(elsewhere, 'lazy.cjs'), await lazyModuleProbe(join(elsewhere, 'node_modules/samsa/dist')))
  const { stdout, stderr } = await runChild(process.execPath, ['lazy.cjs'], { cwd: elsewhere })
  assertMatch(t, JSON.parse(stdout), { loaded: between(100, Infinity), problems: [] }, stderr)
}

async function useProxy(t) {
  const hosts = new Set()
  const proxy = createServer(({ headers }, response) => response.end(hosts.add(headers.host) && '[]'))
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => proxy.close())
  const variables = {
    NODE_USE_ENV_PROXY: '1',
    http_proxy: `http://127.0.0.1:${proxy.address().port}`,
    no_proxy: 'other.test',
  }
  const words = ['schema', 'list', '--json', '--registry', 'http://registry.test']
  const { code, stderr } = await runChild(link, words, { cwd: elsewhere, env: { ...env, ...variables } })
  t.strictSame([code, [...hosts]], [0, ['registry.test']], stderr)
}

/** The libraries for certificates and for S3 exist only inside the bundle. */
async function backUpSecureCluster(t) {
  const options = { cwd: elsewhere, env: { ...process.env, ...testKeys, ...awsEnvironment(await startMoto(t)) } }
  const samsa = (words) => runChild(link, words.split(' '), options)
  t.teardown(() => samsa('down --wipe'))
  for (const words of [
    'up --secure --nodes 1 --port 0 --timeout 300',
    'topic create orders',
    'backup s3://backups/installed',
    'backup verify s3://backups/installed',
  ]) {
    const { code, stderr } = await samsa(words)
    t.equal(code, 0, `samsa ${words}\n${stderr}`)
  }
}

t.test('the package works after npm install', async (t) => {
  await mkdir(elsewhere)
  await writeFile(join(elsewhere, 'package.json'), JSON.stringify({ name: 'elsewhere', private: true, overrides }))
  const installed = await runChild('npm', ['install', '--prefer-offline', '--no-package-lock', tarball], {
    cwd: elsewhere,
    env,
  })
  if (installed.code !== 0 && isOffline(installed)) {
    t.pass('installs elsewhere', { skip: 'no network, and npm has not all packages in its cache' })
    return
  }
  assertMatch(t, installed, { code: 0, stderr: /^$/ }, 'without warnings')
  const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { readonly version: string }
  await checkContents(t)
  await t.test('every lazily loaded module', loadLazyModules)
  await t.test('a proxy', useProxy)
  await t.test('TLS and S3', { skip: withoutMoto }, backUpSecureCluster)
  t.ok(existsSync(link), 'samsa is a command')
  const said = await runChild(link, ['--version'], { cwd: elsewhere, env })
  assertMatch(t, { code: said.code, stdout: said.stdout.trim() }, { code: 0, stdout: version }, 'samsa --version')
  const help = await runChild(link, ['--help'], { cwd: elsewhere, env })
  t.equal(help.code, 0, 'samsa --help')
  assertMatch(t, help.stdout, /node/, 'and it lists its commands')

  const node = await startNodeProcess({
    program: join(elsewhere, 'node_modules/samsa/dist/bin/samsa.js'),
    dataDir: join(folder, 'data'),
  })
  const ending = await node.stop()
  t.equal(ending.code, 0, 'a node starts and stops')

  await symlink(resolve('node_modules/kafkajs'), join(elsewhere, 'node_modules/kafkajs'))
  const page = pageSection('docs/test/temporary-clusters.md', '## In-process clusters')
  await writeFile(join(elsewhere, 'orders.test.mjs'), /```js\n([^]*?)```/.exec(page)?.[1] ?? '')
  const recipe = pageSection('docs/test/timeouts-and-retries.md', '## What does my service do when Kafka is slow?')
  await writeFile(join(elsewhere, 'slow.test.mjs'), /```js\n([^]*?)```/.exec(recipe)?.[1] ?? 'no example')
  const suite = await runChild(process.execPath, ['--test'], { cwd: elsewhere, env })
  t.equal(suite.code, 0, `the examples in the documentation pass\n${suite.stdout}`)

  const words = /```ts\n([^]*?)```/.exec(pageSection('docs/develop/streams.md', '## Test a program'))?.[1] ?? ''
  await writeFile(join(elsewhere, 'words.mts'), words)
  await writeFile(join(elsewhere, 'words.mjs'), (await transform(words, { loader: 'ts' })).code)
  const counted = await runChild(process.execPath, ['words.mjs'], { cwd: elsewhere, env })
  assertMatch(t, counted, { code: 0, stdout: 'be 1, be 2, not 1, or 1, to 1, to 2\n' }, 'a stream processor counts')

  await symlink(resolve('node_modules/@types'), join(elsewhere, 'node_modules/@types'))
  await writeFile(join(elsewhere, 'typed.mts'), typedUse)
  const tsc = resolve('node_modules/typescript-7/bin/tsc')
  const checked = await runChild(
    process.execPath,
    [
      tsc,
      '--noEmit',
      '--strict',
      '--target',
      'esnext',
      '--module',
      'nodenext',
      '--types',
      'node',
      'typed.mts',
      'words.mts',
    ],
    { cwd: elsewhere, env },
  )
  t.equal(checked.code, 0, `its types fit\n${checked.stdout}`)
})

t.test('other package managers install the package without errors or warnings', async (t) => {
  const tools = join(folder, 'managers')
  await mkdir(tools)
  const wanted = Object.entries(managers).map(([name, version]) => `${name}@${version}`)
  const got = await runChild('npm', ['install', '--prefix', tools, '--prefer-offline', '--ignore-scripts', ...wanted], {
    env,
  })
  if (got.code !== 0) {
    t.pass('other package managers', { skip: `npm could not install ${wanted.join(', ')}: ${got.stderr}` })
    return
  }
  for (const { name, command, add, files = {} } of ways) {
    const project = join(folder, name.replaceAll(/\W/g, '-'))
    const isYarn4 = command[0]?.startsWith('@yarnpkg') === true
    await mkdir(project)
    const manifest = JSON.stringify({ private: true, ...(name !== 'pnpm' && { resolutions: overrides }) })
    for (const [file, text] of Object.entries({ 'package.json': manifest, ...files, 't.mjs': userTest }))
      await writeFile(join(project, file), text)
    const run = (...words: string[]) =>
      runChild(process.execPath, [...command.map((path) => join(tools, 'node_modules', path)), ...words], {
        cwd: project,
        env: { ...env, YARN_CACHE_FOLDER: join(folder, 'cache'), npm_config_store_dir: join(folder, 'store') },
      })
    const added = await run(...add, isYarn4 ? `samsa@file:${tarball}` : `file:${tarball}`)
    t.equal(added.code, 0, `${name} installs it\n${added.stdout}${added.stderr}`)
    const warnings = `${added.stdout}\n${added.stderr}`
      .split('\n')
      .filter((line) => /(?<!process-)\b(warn(ing)?|ignored)\b(?! No license| ESM)/i.test(line))
      // These warnings are about the speed of the network, and about this test's pins of bundled packages.
      .filter((line) => !/Request took|download average speed|overrides? matched no dependency/.test(line))
    t.strictSame(warnings, [], `${name} prints no warnings`)
    const tested = isYarn4 ? await run('node', 't.mjs') : await runChild(process.execPath, ['t.mjs'], { cwd: project })
    assertMatch(t, tested, { code: 0, stdout: '3 nodes: lz4 snappy zstd\n' }, `a test of ${name}'s user passes`)
  }
})
