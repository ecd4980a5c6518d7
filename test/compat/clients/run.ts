/**
 * `npm run test:clients -- [--kafka] [NAME…]`: installs Kafka clients, and runs each against a new cluster of three
 * nodes. `--kafka` uses Apache Kafka instead of Samsa, which shows whether a failure is the client's fault.
 * `--install-only` runs no tests. The engines, such as Flink, are large downloads, and run only if they are named.
 */
import { parseArgs } from 'node:util'
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import { installKafka, startKafka } from '../../bench/apache-kafka.ts'
import { type Cluster, startSamsa } from '../../bench/clusters.ts'
import { testClientFaults } from './client-faults.ts'
import { type Client, clients, failedCheck, type Toolchain } from './clients.ts'
import { installJars } from '../../support/maven.ts'
import { type Engine, engines } from './engines/engines.ts'
import { testEngine } from './engines/scenario.ts'
import type { Command } from './program.ts'
import { Scenario } from './scenario.ts'

const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: { kafka: { type: 'boolean' }, 'install-only': { type: 'boolean' } },
})
const known = [...clients, ...engines].map(({ name }) => name)
const unknown = names.find((name) => !known.includes(name))
if (unknown !== undefined) {
  console.error(`There is no client "${unknown}". The clients are ${known.join(', ')}.`)
  process.exit(2)
}

const installations = new Map<Toolchain, Promise<Command>>()
const counts = { passed: 0, failed: 0, skipped: 0 }

async function startCluster(): Promise<Cluster> {
  const set = { 'min.insync.replicas': '2', 'group.initial.rebalance.delay.ms': '0' }
  if (options.kafka !== true) return startSamsa({ name: 'Samsa', nodes: 3, program: 'bin/samsa.cjs', set })
  const libs = await installKafka()
  if (libs === undefined) throw new Error('--kafka needs Java 17 or newer, and Maven.')
  return startKafka(libs, 3, set)
}

async function test(client: Client): Promise<void> {
  const installation = installations.get(client.toolchain) ?? client.toolchain.install()
  installations.set(client.toolchain, installation)
  const command: Command = [...(await installation), ...client.args]
  if (options['install-only'] === true) return
  const cluster = await startCluster()
  const scenario = new Scenario(cluster, client, command)
  try {
    await report(client, scenario.run())
  } catch (error) {
    console.log(scenario.log)
    throw error
  } finally {
    await scenario.end()
    await cluster.end()
  }
  if (client.timeoutError !== undefined && options.kafka !== true)
    await report(client, testClientFaults(command, client.timeoutError))
}

async function runEngine(engine: Engine): Promise<void> {
  const libs = await installJars(engine.name, engine.artifacts)
  if (libs === undefined) throw new Error(`${engine.name} needs a JDK 17 or newer, and Maven.`)
  if (options['install-only'] === true) return
  const cluster = await startCluster()
  await report(engine, testEngine(engine, libs, cluster)).finally(() => cluster.end())
}

function reportFailure({ name }: Client | Engine, error: unknown): void {
  console.log(`Failed: ${name}\n${error instanceof Error ? error.stack : String(error)}`)
  counts.failed++
}

async function report({ name }: Client | Engine, steps: AsyncIterable<string>): Promise<void> {
  let start = performance.now()
  for await (const step of steps) {
    console.log(`ok ${name}: ${step} (${((performance.now() - start) / 1000).toFixed(1)} s)`)
    counts.passed++
    start = performance.now()
  }
}

await loadCodecs()
for (const client of clients.filter(({ name }) => names.length === 0 || names.includes(name))) {
  const check = await failedCheck(client.toolchain)
  if (check !== undefined) {
    console.log(`Skipped: ${client.name} # its toolchain is missing: "${check}" failed`)
    counts.skipped++
    continue
  }
  await test(client).catch((error: unknown) => reportFailure(client, error))
}
for (const engine of engines.filter(({ name }) => names.includes(name)))
  await runEngine(engine).catch((error: unknown) => reportFailure(engine, error))
console.log(`Clients: ${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`)
process.exitCode = counts.failed === 0 ? 0 : 1
