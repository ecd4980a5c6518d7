/**
 * `npm run test:upstream -- [CLASS[#METHOD]…]`: runs Apache Kafka's integration tests against Samsa, and fails on any
 * result that explanations.ts does not explain. Both names are regular expressions. A second run resumes the first.
 *
 *   --kafka            runs Kafka's own brokers, as a control
 *   --retry            also repeats the tests with unexplained results
 *   --report           runs nothing, and only prints the results so far
 *   --jobs N           the number of concurrent tests (4)
 *   --results FOLDER   the folder of results and logs, by default one for each state of the source
 *   --samsa PATH       the bin/samsa.cjs of another build
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { nodeAllocatorSettings, nodeFlags } from '../../../lib/node/start/process/garbage-collection.ts'
import { classPath } from '../../bench/apache-kafka.ts'
import { runChild, startChild, stdoutOf } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { explanations } from './explanations.ts'
import { adapter, buildAgent, installTests, listClasses } from './install.ts'
import { categories, classify, parseResults } from './results.ts'
import { omittedClasses, omittedMethod } from './selection.ts'

const { values: options, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    kafka: { type: 'boolean' },
    retry: { type: 'boolean' },
    report: { type: 'boolean' },
    jobs: { type: 'string', default: '4' },
    results: { type: 'string' },
    samsa: { type: 'string', default: 'bin/samsa.cjs' },
  },
})

async function defaultFolder(): Promise<string> {
  const hash = createHash('sha256').update(options.samsa)
  for (const command of [['ls-files', '--stage'], ['diff']])
    hash.update(stdoutOf('git', await runChild('git', [...command, '--', 'lib', 'raft', 'storage', adapter])))
  return `node_modules/.cache/upstream-${options.kafka ? 'kafka' : 'samsa'}-${hash.digest('hex').slice(0, 8)}`
}

const folder = resolve(options.results ?? (await defaultFolder()))
const linesOf = async (name: string) =>
  (await readFile(join(folder, name), 'utf8').catch(() => '')).split('\n').filter(Boolean)
const readResults = async () => parseResults(await linesOf('raw.tsv')).map((result) => classify(result, explanations))

function select(classes: readonly string[]): readonly string[] {
  if (patterns.length === 0)
    return classes
      .filter((name) => !omittedClasses.some((pattern) => pattern.test(name)))
      .map((name) => `${name}#(?!${omittedMethod}).*`)
  return patterns.flatMap((pattern) => {
    const [className, method = '.*'] = pattern.split('#')
    const matches = classes.filter((name) => new RegExp(`(^|\\.)(${className})$`).test(name))
    assert(matches.length > 0, `No test class matches ${className}.`)
    return matches.map((name) => `${name}#${method}`)
  })
}

async function forgetUnexplained(): Promise<void> {
  const methodOf = (text: string): string => text.split(/[#\t]/)[0]
  const methods = (await readResults()).flatMap(({ test, category }) =>
    category === 'unexplained' ? methodOf(test) : [],
  )
  for (const name of ['done', 'raw.tsv']) {
    const kept = (await linesOf(name)).filter((line) => !methods.includes(methodOf(line)))
    await writeFile(join(folder, name), `${kept.join('\n')}\n`)
  }
}

/** Most nodes live for a few seconds, in which optimized code does not repay its compilation. */
const shortRunFlags = ['--no-opt', '--no-maglev']

async function runTests(scratch: string): Promise<void> {
  const libs = await installTests()
  const java = [
    ...['java', '-Xmx3g', '-Xmn500m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-ea', ...classPath(libs)],
    // Verification would load the Kerberos libraries that the SASL fixtures refer to.
    ...['-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote', '-XX:ReservedCodeCacheSize=200m'],
    `-javaagent:${await buildAgent(libs, scratch)}`,
    `-Djava.io.tmpdir=${scratch}`,
    `-Dlog4j2.configurationFile=${join(adapter, 'log4j2.properties')}`,
    'samsa.upstream.Runner',
    ...new Set(select(await listClasses(libs))),
  ]
  const env = {
    ...process.env,
    NODE_EXTRA_CA_CERTS: undefined, // Reading the certificates would delay the start of every node.
    ...nodeAllocatorSettings,
    START: [process.execPath, ...nodeFlags, ...shortRunFlags, resolve(options.samsa), 'node', 'start'].join('\n'),
    OUT: folder,
    JOBS: options.jobs,
    CONTROL: options.kafka ? '1' : '0',
  }
  // Some tests connect to made-up addresses, so all of them run in a network that has only a loopback interface.
  const isolated = ['--map-root-user', '--net', 'sh', '-ec', 'PATH=$PATH:/usr/sbin ip link set lo up; exec "$@"', 'sh']
  await writeFile(join(folder, 'planned'), '')
  const { code } = await (
    await startChild('unshare', [...isolated, ...java], { env, cwd: scratch, stdio: 'inherit' })
  ).ended
  assert.equal(code, 0, 'The tests ended early. They need Linux with user namespaces, and iproute2.')
}

await mkdir(folder, { recursive: true })
if (options.retry) await forgetUnexplained()
if (!options.report) {
  const scratch = await temporaryFolder()
  await runTests(scratch).finally(() => removeFolder(scratch))
}
const [results, done] = [await readResults(), new Set(await linesOf('done'))]
const unfinished = (await linesOf('planned')).filter((name) => !done.has(name))
const having = (wanted: string) => results.filter(({ category }) => category === wanted)
for (const { test, problems } of having('unexplained')) console.log([`Unexplained: ${test}`, ...problems].join('\n  '))
const counts = categories.map((category) => `${having(category).length} ${category}`)
console.log(`Kafka's tests: ${counts.join(', ')}, ${unfinished.length} unfinished. The logs are in ${folder}.`)
process.exitCode = results.length > 0 && having('unexplained').length + unfinished.length === 0 ? 0 : 1
