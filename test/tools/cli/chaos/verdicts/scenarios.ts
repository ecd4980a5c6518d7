/** Generates scenarios for `samsa chaos run` from seeds. A scenario does not know which verdict it deserves. */
import { SeededRandom } from '../../../../../lib/tools/chaos/core/seeded-random.ts'
import { range } from '../../../../support/range.ts'

/** A line of a scenario. */
export interface Step {
  /** A `disruption` tests something only if the cluster reacts, and a `degradation` as soon as it is injected. */
  readonly kind: 'disruption' | 'degradation' | 'other'
  readonly command: string
}

export interface Scenario {
  readonly seed: number
  /** The flags of `samsa up` and of `samsa chaos run`. */
  readonly upFlags: readonly string[]
  readonly runFlags: readonly string[]
  readonly partitions: number
  readonly steps: readonly Step[]
  readonly exitCode: number
}

/**
 * The module that every node loads. It records how its process has exited, and plants a bug when the file `bug-ID`
 * appears. An abort runs no handler, so the code that causes one records it.
 */
export const nodeModule = `
const fs = require('node:fs')
const id = /node-(\\d+)\\.properties/.exec(process.argv.join(' '))?.[1]
if (id !== undefined && require('node:worker_threads').isMainThread) {
  const [bug, exits] = [__dirname + '/bug-' + id, __dirname + '/exits']
  process.on('exit', (code) => fs.appendFileSync(exits, id + ' ' + code + '\\n'))
  setInterval(() => {
    if (!fs.existsSync(bug)) return
    const how = fs.readFileSync(bug, 'utf8')
    if (how === '') return
    fs.rmSync(bug)
    if (how.startsWith('throw')) throw new Error('planted bug')
    if (how.startsWith('reject')) return void Promise.reject(new TypeError('planted bug'))
    fs.appendFileSync(exits, id + ' SIGABRT\\n')
    process.abort()
  }, 100).unref()
}
`

/** The shell functions of every script. */
export const prelude = `
pid_of() { samsa status --json | "$NODE" -p "JSON.parse(require('fs').readFileSync(0)).nodes[$1 - 1].pid"; }
plant() { echo "$2" >"bug-$1"; for _ in $(seq 50); do [ -e "bug-$1" ] || break; sleep 0.2; done; rm -f "bug-$1"; sleep 1; }
ulimit -c 0
`

const leader = '"leader:$SAMSA_CHAOS_TOPIC/0"'
const other = (command: string): Step => ({ kind: 'other', command })
const disruption = (command: string): Step => ({ kind: 'disruption', command })

type Draw = (random: SeededRandom, sessionSeconds: number) => Step

const nodeOf = (random: SeededRandom): number => random.between(1, 3)
const targetOf = (random: SeededRandom): string => random.pick([leader, leader, 'controller', String(nodeOf(random))])
const silenceOf = (random: SeededRandom): string =>
  `samsa chaos ${random.pick(['pause', 'isolate', 'isolate --in', 'isolate --out'])} ${targetOf(random)}`

const draws: readonly Draw[] = [
  (random) =>
    disruption(`samsa chaos ${random.pick(['kill', 'stop'])} ${targetOf(random)} --for ${random.pick(['1ms', '1s'])}`),
  (random) => disruption(`kill -9 "$(pid_of ${nodeOf(random)})" && sleep 1`),
  (random, session) => disruption(`${silenceOf(random)} --for ${session + random.between(1, 3)}s`),
  (_, session) => disruption(`samsa chaos isolate ${leader} --for ${session + 3}s`),
  (random, session) =>
    disruption(`samsa chaos ${random.pick(['split 1/2,3', 'link 1 2', 'link 2 3 --reject'])} --for ${session + 2}s`),
  // These faults end too early, although the last one only with Kafka's timing.
  (random) => disruption(`${silenceOf(random)} --for ${random.pick([20, 300])}ms`),
  (random) => disruption(`${silenceOf(random)} --for ${random.pick(['100ms', '1s', '3s'])}`),
  (random) => ({
    kind: 'degradation',
    command: `samsa chaos ${random.pick(['skew ID +30s', 'slow ID --delay 30ms', 'disk-slow ID --delay 10ms', 'disk-full ID']).replace('ID', String(nodeOf(random)))} --for 3s`,
  }),
  // These faults fail, or do not affect the load.
  (random) =>
    disruption(`samsa chaos ${random.pick(['kill leader:orders/0', 'pause 7', 'isolate', 'kil 1'])} --for 2s`),
  (random) => other(random.pick(['samsa chaos clients slow --delay 100ms && sleep 1', 'sleep 1', 'samsa chaos heal'])),
  (random) =>
    other(
      `samsa reassign execute --topics "$SAMSA_CHAOS_TOPIC" --replication-factor ${random.between(2, 3)} --wait 30`,
    ),
  (random) => {
    const [id, how] = [nodeOf(random), random.pick(['throw', 'reject', 'abort', 'signal'])]
    const crash =
      how === 'signal'
        ? `kill -ABRT "$(pid_of ${id})" && echo "${id} SIGABRT" >>exits && sleep 2`
        : `plant ${id} ${how}`
    return other(random.chance(0.5) ? crash : `${crash}; samsa chaos start ${id}`)
  },
]

/** The last replica dies after it has acknowledged records alone, and an earlier one returns. */
const twoKills = ['samsa chaos kill 2 && sleep 3', 'samsa chaos kill 1', 'samsa chaos start 2 && sleep 3'].map(
  disruption,
)

export function drawScenario(seed: number): Scenario {
  const random = new SeededRandom(seed)
  const hasKafkaTiming = random.chance(0.2)
  const [partitions, replicas] = [random.pick([1, 1, 3]), random.pick([1, 2, 3, 3, 3])]
  const configs = [
    random.chance(0.25) && 'min.insync.replicas=1',
    random.chance(0.25) && 'unclean.leader.election.enable=true',
  ].filter((config) => config !== false)
  const acks = random.pick(['1', 'all'])
  const steps = range(random.pick([1, 1, 2])).map(() => random.pick(draws)(random, hasKafkaTiming ? 9 : 2))
  // The run heals this fault immediately.
  if (random.chance(0.1)) steps.push(disruption(silenceOf(random)))
  return {
    seed,
    upFlags: hasKafkaTiming ? ['--kafka-timing'] : [],
    runFlags: [
      ...`--partitions ${partitions} --replication-factor ${replicas} --acks ${acks} --rate 100`.split(' '),
      ...configs.flatMap((config) => ['--config', config]),
    ],
    partitions,
    steps: replicas === 2 && random.chance(0.25) ? twoKills : steps,
    exitCode: random.chance(0.05) ? 3 : 0,
  }
}
