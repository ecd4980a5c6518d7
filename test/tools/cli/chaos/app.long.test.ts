/** Tests `samsa chaos app` and `samsa exec --faults` with real processes: verdicts, messages and cleanup. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const command = `"${process.execPath}" "${program}"`
const env = { SAMSA_DIR: join(folder, 'samsa'), TMPDIR: folder, NO_COLOR: '1' }

/**
 * A faulty application that commits an order's offset before it processes the order and sends the invoice. It sends one
 * invoice at a time, because concurrent requests could also reorder them.
 */
const billing = `
const { Kafka, logLevel } = require(${JSON.stringify(createRequire(import.meta.url).resolve('kafkajs'))})
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 })]
let sent = Promise.resolve()
const bill = ({ key, value }) => {
  const messages = [{ key, value: JSON.stringify({ number: JSON.parse(value).id }) }]
  const work = new Promise((resolve) => setTimeout(resolve, 200))
  sent = Promise.all([sent, work]).then(() => producer.send({ topic: 'invoices', messages }))
}
const main = async () => {
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void bill(message) })
}
main()
`

t.test('reports an application that commits offsets before processing the records', async (t) => {
  const file = join(folder, 'billing.js')
  await writeFile(file, billing)
  const words = `chaos app --in orders --out invoices --match id=number --expect at-least-once --seed 3 --seconds 600`
  const options = `${words} --faults app-kill --nodes 1 --partitions 2 --json -- ${process.execPath} ${file}`
  const ran = await samsa(options.split(' '), { env })
  t.equal(ran.code, 1, ran.stderr)
  const verdict = JSON.parse(ran.stdout) as { readonly history: string; readonly page: string; readonly repeat: string }
  assertMatch(t, verdict, {
    passed: false,
    withFaults: true,
    findings: [{ kind: 'missing', cause: 'committed-before-work', fault: { kind: /^\w+-produce:kill$/ } }],
  })
  assertMatch(t, await readFile(verdict.page, 'utf8'), /^<!doctype html>[^]*billing\.js was killed/)
  const again = await samsa(['chaos', 'check', verdict.history], { env })
  assertMatch(t, again, { code: 1, stdout: /RED {2}Missing output for id \d+ \(orders\/\d @\d+\)/ })
  const repeated = await samsa(verdict.repeat.split(' ').slice(1), { env })
  assertMatch(t, repeated, { code: 1, stderr: '' })
  assertMatch(t, JSON.parse(repeated.stdout), {
    findings: [{ kind: 'missing' }],
    crashPoints: { tried: [/-produce:kill$/], untried: [] },
  })
  t.strictSame(await leftBehind(), [], 'its clusters are gone')
})

t.test('explains why an application cannot be checked', async (t) => {
  await writeFile(join(folder, 'orders.jsonl'), '{"order":1}\n')
  const app = (...words: readonly string[]) =>
    samsa(['chaos', 'app', '--in', 'orders', '--out', 'invoices', ...words], { env })
  const [missing, sample, ended] = await Promise.all([
    app('--', 'no-such-program'),
    app('--sample', join(folder, 'orders.jsonl'), '--', 'true'),
    app('--', 'sh', '-c', 'echo no config; exit 3'),
  ])
  assertMatch(t, await app('--only', 'after-lunch:kill', '--', 'true'), { code: 2, stderr: /is not a crash point/ })
  assertMatch(t, await app('--only', 'app-kill', '--baseline', join(folder, 'orders.jsonl'), '--', 'true'), {
    code: 2,
    stderr: /is not the history of a run with crash points\.\n {2}Omit --baseline/,
  })
  assertMatch(t, missing, { code: 127, stderr: /command "no-such-program" was not found/ })
  assertMatch(t, sample, { code: 2, stderr: /record 1 has no field "id"\.\n {2}Its fields are order/ })
  assertMatch(t, ended, {
    code: 1,
    stderr: /sh exited with code 3, but must run until it is stopped\.\n {2}no config/,
  })
  t.strictSame(await leftBehind(), [], 'nothing is left')
})

t.test('on a running cluster, chaos app needs its topics, and faults affect its clients', async (t) => {
  const dir = join(folder, 'running')
  t.equal((await samsa(['up', '--nodes', '1', '--port', '0', '--dir', dir], { env })).code, 0)
  t.teardown(() => samsa(['down', '--wipe', '--dir', dir], { env }))
  const isolate = ['chaos', 'app', '--dir', dir, '--only', 'isolate', '--in', 'a', '--out', 'b', '--', 'true']
  assertMatch(t, await samsa(isolate, { env }), { code: 2, stderr: /isolate needs more than one node/ })
  const words = ['chaos', 'app', '--dir', dir, '--in', 'orders', '--out', 'orders', '--', 'true']
  assertMatch(t, await samsa(words, { env }), { code: 5, stderr: /topic "orders" does not exist/ }, 'the command exits')

  const on = (command: string, input = '') => samsa([...command.split(' '), '--dir', dir], { env, input })
  t.equal((await on('topic create orders')).code, 0)
  assertMatch(t, await on('chaos at before-produce:drop --timeout 0.2'), { code: 3, stderr: /0 of 1 request reached/ })
  const armed = await on('chaos at before-produce:error --topic orders --error MESSAGE_TOO_LARGE --background')
  assertMatch(t, armed, { code: 0, stdout: /^Armed before-produce:error for up to 60 s \(pid \d+\)\.\n$/ })
  t.not((await on('produce orders', 'tea\n')).code, 0)
  t.equal((await on('produce orders', 'coffee\n')).code, 0)

  assertMatch(t, await on('chaos clients refuse'), { code: 0, stdout: /has a client fault: refused connections/ })
  assertMatch(t, await on('topic list --timeout 0.3'), { code: 3, stderr: /A client fault is active: refused/ })
  assertMatch(t, await on('status'), {
    code: 0,
    stdout: /Node 1 has faults .*: refused connections for client requests/,
  })
  assertMatch(t, await on('chaos heal'), { code: 0, stdout: /is healed/ })
  t.equal((await on('topic list')).code, 0)
})

t.test('exec --faults injects faults while the command runs, and lists them', async (t) => {
  const isPaused = 'ps -A -ww -o stat=,args= | grep -q "^T.*$TMPDIR"'
  const script = `${command} topic create orders -c unclean.leader.election.enable=true; echo a | ${command} produce orders --acks 1; until ${isPaused}; do sleep 0.1; done; while ${isPaused}; do sleep 0.1; done; exit 7`
  const ran = await samsa(['exec', '--faults', 'pause', '--seed', '1', '--', 'sh', '-c', script], { env })
  assertMatch(t, ran, {
    code: 7,
    stderr:
      /faults while the command ran \(--seed 1\):\n +\d+\.\d s to .*: pause node 1[^]*\n {2}tested: 1 replica, .*; acks=1\n {2}Topic "orders" can lose.*\n {2}Client "samsa-cli" sends with acks=1,/,
  })
})

t.test('exec --faults names a fault that it could not inject', async (t) => {
  // The pause comes second, so its start shows that the first injection has been given up.
  const script = 'until ps -A -ww -o stat=,args= | grep -q "^T.*$TMPDIR"; do sleep 0.1; done'
  const words = 'exec --faults disk-full,pause --seed 13 --set chaos.enabled=false -- sh -c'.split(' ')
  assertMatch(t, await samsa([...words, script], { env }), {
    stderr: /fault 1 \(disk-full\) failed: [^]*not injected: disk-full/,
  })
})

t.test('exec names --kafka-timing only after a failover that no command has injected', async (t) => {
  const failAfter = (pause: string) => {
    const script = `${pause} || exit 2; until grep -q sessionTimeout "$SAMSA_DIR"/*.log; do sleep 0.1; done; exit 1`
    return samsa(['exec', '--nodes', '3', '--', 'sh', '-c', script], { env })
  }
  const [stalled, injected] = await Promise.all([
    failAfter(`kill -STOP $(grep -o '"pid": *[0-9]*' "$SAMSA_DIR/cluster.json" | tail -1 | tr -dc 0-9)`),
    failAfter(`${command} chaos pause 3`),
  ])
  assertMatch(t, stalled, { code: 1, stderr: /failed over because node.* 3 responded too slowly.*\n.*--kafka-timing/ })
  assertMatch(t, injected, { code: 1, stderr: /^samsa: the logs of the nodes are kept/ })
})

t.test('exec names a slow leader that was replaced before the first recorded fault', async (t) => {
  // Without its record, the fault is like a slow machine. The later fault must not hide the failover.
  const script = `set -e; ${command} topic create t --partitions 3; ${command} chaos cpu-slow 3
    until grep -q slowLeader "$SAMSA_DIR"/*.log; do sleep 0.1; done
    rm "$SAMSA_DIR/chaos/first-fault.time"; ${command} chaos kill 1; exit 1`
  const words = ['exec', '--nodes', '3', '--set', 'broker.session.timeout.ms=6000', '--', 'sh', '-c', script]
  assertMatch(t, await samsa(words, { env }), { code: 1, stderr: /failed over because node.* 3 responded too slowly/ })
})

async function leftBehind(): Promise<readonly string[]> {
  return (await readdir(folder)).filter((name) => name.startsWith('samsa-'))
}
