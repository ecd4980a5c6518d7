/** Tests the contents of the npm package, and that it can be loaded with import and require. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { runChild } from '../../support/children.ts'

interface Packed {
  readonly files: readonly { readonly path: string }[]
}

const { exports: entries } = JSON.parse(readFileSync('package.json', 'utf8')) as {
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>
}

t.test('the package contains the files for every entry point, but no source maps or compiled code', async (t) => {
  const { stdout } = await runChild('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'])
  const [packed] = JSON.parse(stdout) as readonly Packed[]
  const paths = (packed?.files ?? []).map(({ path }) => `./${path}`)
  t.strictSame(
    paths.filter((path) => path.endsWith('.map') || path.includes('/compiled/')),
    [],
  )
  for (const entry of Object.values(entries))
    for (const path of typeof entry === 'string' ? [entry] : Object.values(entry)) t.ok(paths.includes(path), path)
})

t.test('every entry point has the functions and classes of the released versions', async (t) => {
  const released = {
    samsa: `Admin Consumer InvalidRecordError KafkaError Producer ShareConsumer Transaction TransactionError
      bytes json schemaCodec text`,
    'samsa/streams': 'bytes json program schemaCodec sql text trial',
    'samsa/testing': 'createCluster',
  }
  for (const [entry, names] of Object.entries(released)) {
    const script = `console.log(Object.keys(await import('${entry}')).join(' '))`
    const exported = (await runChild(process.execPath, ['--input-type=module', '-e', script])).stdout.split(/\s+/)
    t.strictSame(
      names.split(/\s+/).filter((name) => !exported.includes(name)),
      [],
      entry,
    )
  }
})

t.test('import and require return the same exports, and the process exits', async (t) => {
  const script = `
    Promise.all([import('samsa'), import('samsa/testing'), import('samsa/streams')]).then(([client, testing, streams]) => {
      const isSame = require('samsa').Producer === client.Producer && require('samsa/streams').trial === streams.trial
      console.log(isSame && require('samsa/testing').createCluster === testing.createCluster)
    })`
  const node = (...args: string[]) => runChild(process.execPath, ['--input-type=commonjs', ...args])
  assertMatch(t, await node('-e', script), { code: 0, stdout: 'true\n', stderr: '' })
  const old = "Object.defineProperty(process.versions, 'node', { value: '18.20.8' })"
  assertMatch(t, await node('-e', `${old}; require('samsa/testing')`), {
    code: 1,
    stderr: /Samsa needs Node\.js 20\.19 or newer/,
  })
})
