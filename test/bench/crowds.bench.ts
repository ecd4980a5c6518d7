/**
 * `node dist-test/bench/crowds.bench.js`: measures how a flood of unauthenticated connections affects other clients.
 * Starts a node with `samsa up --secure`, and measures the latency of new logins and of a producer that sends a record
 * every 10 ms, first without a flood and then during each kind of flood.
 *
 *   --connections 10000   --per-second 1000   --seconds 12   (for each flood)
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Admin, Producer } from '../../lib/client/index.ts'
import { requireState } from '../../lib/tools/local-cluster/cluster-state.ts'
import { passwordOf } from '../../lib/tools/cli/user/settings.ts'
import { startChild } from '../support/children.ts'
import { peakResidentMegabytes, residentMegabytes } from '../support/memory.ts'
import { removeFolder, samsa, temporaryFolder } from '../support/node-process.ts'
import type { Crowd, CrowdResult } from './crowd.fixture.ts'
import { cpuSeconds, quantile } from './target.ts'

const { values: options } = parseArgs({
  options: {
    connections: { type: 'string', default: '10000' },
    'per-second': { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '12' },
    port: { type: 'string', default: '0' },
  },
})
const seconds = Number(options.seconds)
const sendEveryMs = 10
/** Duration of the login phase. Logins run sequentially, after the producer has sent its records. */
const loginsMs = 3000
/** Timeout of a login. */
const loginLimitMs = 5000
const crowdProgram = fileURLToPath(new URL('crowd.fixture.js', import.meta.url))

const dir = await temporaryFolder()
const env = { SAMSA_DIR: dir }
const run = async (...args: string[]): Promise<void> => {
  const { code, stderr } = await samsa(args, { env })
  if (code !== 0) throw new Error(`samsa ${args.join(' ')}: ${stderr}`)
}

/** Repeats `call` for `forMs`, at most once every `everyMs`, and returns the duration of each call in ms. */
async function times(forMs: number, everyMs: number, call: () => Promise<unknown>): Promise<readonly number[]> {
  const taken: number[] = []
  const end = performance.now() + forMs
  while (performance.now() < end) {
    const begun = performance.now()
    await call()
    taken.push(performance.now() - begun)
    await new Promise((resolve) => setTimeout(resolve, Math.max(0, everyMs - (taken.at(-1) ?? 0))))
  }
  return taken
}

try {
  await run('up', '--secure', '--nodes', '1', '--port', options.port)
  await run('topic', 'create', 'crowds')
  const { bootstrap, nodes } = await requireState(dir)
  const pid = nodes[0]?.pid ?? 0
  const port = nodes[0]?.port ?? 0
  const ca = readFileSync(join(dir, 'security', 'ca.pem'), 'utf8')
  const login = {
    bootstrapServers: bootstrap,
    ssl: { ca },
    sasl: { mechanism: 'SCRAM-SHA-512', username: 'app', password: (await passwordOf(dir, 'app')) ?? '' },
  } as const
  await using producer = new Producer(login)
  const value = Buffer.alloc(1000, 'x')
  const send = (): Promise<unknown> => producer.send('crowds', { value })
  const logIn = async (): Promise<void> => {
    await using admin = new Admin({ ...login, requestTimeoutMs: loginLimitMs })
    await admin.listTopics().catch(() => undefined)
  }
  const measure = async (name: string): Promise<void> => {
    const cpu = cpuSeconds([pid])
    const begun = performance.now()
    const sends = await times(seconds * 1000, sendEveryMs, send)
    const busy = (cpuSeconds([pid]) - cpu) / ((performance.now() - begun) / 1000)
    const loggedIn = await times(loginsMs, 100, logIn)
    const ms = (values: readonly number[], share: number): string => quantile(values, share).toFixed(0).padStart(5)
    console.log(
      `${name.padEnd(17)} send p50 ${ms(sends, 0.5)}, p99 ${ms(sends, 0.99)} ms; login p50 ${ms(loggedIn, 0.5)}, longest ${ms(loggedIn, 1)} ms; node: ${(100 * busy).toFixed(0)} % CPU, ${residentMegabytes(pid).toFixed(0)} MB, at most ${peakResidentMegabytes(pid).toFixed(0)} MB`,
    )
  }

  await times(2000, 0, send)
  await measure('alone')
  for (const kind of ['silent', 'half a handshake', 'wrong password'] as const) {
    const crowd: Crowd = {
      kind,
      port,
      connections: Number(options.connections),
      perSecond: Number(options['per-second']),
      ca,
    }
    const child = await startChild(process.execPath, [crowdProgram, JSON.stringify(crowd)])
    await measure(kind)
    child.process.stdin?.end()
    const { code } = await child.ended
    if (code !== 0) throw new Error(child.stderr())
    const { opened, mostAtOnce } = JSON.parse(child.stdout()) as CrowdResult
    console.log(`${''.padEnd(17)} ${opened} connections, at most ${mostAtOnce} at the same time`)
  }
} finally {
  await run('down', '--grace', '1')
  await removeFolder(dir)
}
process.exit()
