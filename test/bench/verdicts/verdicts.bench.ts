/**
 * Runs `samsa chaos app` with its default faults on 12 faulty and 12 correct services, one at a time, and prints each
 * verdict and the median times. It needs PostgreSQL, sqlite3, Python, Java and Maven, and `npm run build:test`.
 *
 *   node bin/build/run.js test/bench/verdicts/verdicts.bench.ts [--samsa PATH/bin/samsa.cjs] [--only faulty|correct]
 *     [--seed N] [--keep FOLDER] [NAME…]
 *
 * `--keep` keeps the output and the history of each run.
 */
import { once } from 'node:events'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort, host } from '../../../lib/tools/local-cluster/port-search.ts'
import { runChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { startPostgres } from '../../tools/connect/databases.ts'
import { median } from '../target.ts'
import { installers, type Service, services, tables } from './services.ts'

const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    samsa: { type: 'string', default: 'bin/samsa.cjs' },
    only: { type: 'string' },
    seed: { type: 'string', default: '1' },
    keep: { type: 'string' },
  },
})
const labels = ['faulty', 'correct'].filter((label) => label === (options.only ?? label))
const unknown = names.find((name) => !services.some((service) => service.name === name))
if (labels.length === 0 || unknown !== undefined)
  throw new Error(`Use --only faulty or correct, and the services ${services.map(({ name }) => name).join(', ')}.`)
const selected = services.filter(({ name }) => names.length === 0 || names.includes(name))

const commands = new Map<string, readonly string[]>()
for (const language of new Set(selected.map((service) => service.language)))
  commands.set(language, await installers[language]())
const folder = options.keep === undefined ? await temporaryFolder() : resolve(options.keep)
const postgres = await startPostgres()
if (postgres === undefined) throw new Error('PostgreSQL is not installed.')
const endpointPort = await freePort()
const endpoint = createServer(({ url = '' }, response) => {
  const [, run = '', id] = url.split('/')
  appendFileSync(join(folder, run, 'received.log'), `${id}\n`)
  response.end()
})
await once(endpoint.listen(endpointPort, host), 'listening')

async function judge({ name, language, options: described }: Service, label: string) {
  const run = `${name}_${label}`
  const [cwd, port, server] = [
    join(folder, run),
    String(await freePort()),
    `postgres://postgres@${host}:${postgres?.port}`,
  ]
  await removeFolder(cwd)
  mkdirSync(cwd, { recursive: true })
  writeFileSync(join(cwd, 'payments.csv'), 'id,account,cents\n1,acct-1,100\n2,acct-2,7\n')
  writeFileSync(join(cwd, 'received.log'), '')
  await runChild('psql', [server, '-c', `create database ${run}`])
  await runChild('psql', [`${server}/${run}`, '-c', tables])
  const env = {
    ...process.env,
    NODE_EXTRA_CA_CERTS: undefined, // Reading the certificates would delay every start of Node.js.
    SAMSA_DIR: cwd,
    DATABASE_URL: `${server}/${run}`,
    WEBHOOK_URL: `http://${host}:${endpointPort}/${run}`,
    PORT: port,
    BUG: label === 'faulty' ? '1' : '0',
  }
  const flags = [...described.map((word) => word.replace(':PORT', `:${port}`)), '--seed', options.seed]
  const words = [resolve(options.samsa), 'chaos', 'app', ...flags, '--', ...(commands.get(language) ?? []), name]
  const startedAt = performance.now()
  const { stdout, stderr } = await runChild(process.execPath, words, { cwd, env })
  const seconds = (performance.now() - startedAt) / 1000
  writeFileSync(join(cwd, 'output.txt'), stderr + stdout)
  const isPartial = /^GREEN.*, but /m.test(stdout)
  const verdict = isPartial ? 'incomplete GREEN' : (/^(RED|GREEN)/m.exec(stdout)?.[0] ?? 'no verdict')
  const detail = /Crash points? ?(: \S+|tried \(.*?\))/.exec(stdout)?.[0] ?? stderr.match(/^samsa: .*/m)?.[0] ?? ''
  console.log(
    `${name.padEnd(10)} ${label.padEnd(8)} ${verdict.padEnd(6)} ${seconds.toFixed(1).padStart(6)} s  ${detail}`,
  )
  return { verdict, seconds }
}

try {
  for (const label of labels) {
    const outcomes = []
    for (const service of selected) outcomes.push(await judge(service, label))
    const expected = label === 'faulty' ? 'RED' : 'GREEN'
    const times = outcomes.filter(({ verdict }) => verdict === expected).map(({ seconds }) => seconds)
    const typical = times.length === 0 ? '' : `, median ${median(times).toFixed(1)} s`
    console.log(`${times.length} of ${outcomes.length} ${label} services are ${expected}${typical}\n`)
  }
} finally {
  endpoint.close()
  await postgres.stop()
  if (options.keep === undefined) await removeFolder(folder)
}
