/**
 * Runs a generated scenario on a new cluster, and compares its verdict with the truth. The truth uses nothing of the
 * checker: it comes from the stored logs, the metadata log, and the exit statuses of the nodes and the steps.
 * Only the acknowledgements come from the history, because only the producers have seen them.
 */
import assert from 'node:assert/strict'
import { cp, readFile, stat, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { describeHistory, type HistoryEvent } from '../../../../../lib/client/admin/history.ts'
import { describeQuorum } from '../../../../../lib/client/admin/quorum.ts'
import { readStored, storedRecords } from '../../../../../lib/client/admin/stored-log.ts'
import type { Cluster } from '../../../../../lib/client/cluster.ts'
import { queryNodes } from '../../../../../lib/tools/local-cluster/node-client.ts'
import { runChild, stdoutOf } from '../../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../../support/node-process.ts'
import { range } from '../../../../support/range.ts'
import { nodeModule, prelude, type Scenario } from './scenarios.ts'

/** The result that each truth deserves. */
export const resultOf = {
  'a node crashed': 'failed',
  'the stored log is wrong': 'failed',
  'the script failed': 'failed',
  'the cluster reacted': 'passed',
  'a node was degraded': 'passed',
  'no fault had an effect': 'inconclusive',
  'no fault was injected': 'inconclusive',
} as const

type Truth = keyof typeof resultOf

export interface Trial {
  readonly truth: Truth
  readonly result: string
  /** Whether the result, its reason and the exit code are those that the truth deserves. */
  readonly isRight: boolean
  /** The scenario and the reasons of the verdict. */
  readonly details: string
}

const timeoutMs = 60_000
/** The reason that a failed verdict must give. It comes first, except that a crash can also lose records. */
const reasonOf = {
  'a node crashed': /^Node \d crashed: /m,
  'the stored log is wrong': /^Worst anomaly: /,
  'the script failed': /^The scenario failed: /,
}

/** The cluster of a wrong verdict is copied to `dist-test`. */
export async function runTrial(scenario: Scenario): Promise<Trial> {
  const cwd = await temporaryFolder()
  const env = {
    ...process.env,
    SAMSA_BOOTSTRAP: '',
    SAMSA_DIR: join(cwd, 'cluster'),
    SAMSA_NODE_OPTIONS: `--require "${join(cwd, 'node.cjs')}"`,
    NODE: process.execPath,
    PATH: `${cwd}:${process.env.PATH}`,
  }
  const samsa = (...words: string[]) => runChild(process.execPath, [program, ...words], { cwd, env })
  // The time of each file is the time of the step.
  const lines = scenario.steps.map(({ command }, at) => `: >begun-${at}; { ${command}; } && : >done-${at}`)
  await writeFile(join(cwd, 'scenario.sh'), [prelude, ...lines, `exit ${scenario.exitCode}\n`].join('\n'))
  await writeFile(join(cwd, 'samsa'), `#!/bin/sh\nexec "$NODE" "${program}" "$@"\n`, { mode: 0o755 })
  await writeFile(join(cwd, 'node.cjs'), nodeModule)
  await writeFile(join(cwd, 'exits'), '')
  try {
    // The run must not delete its topic, which is the evidence.
    const up = ['up', '--port', '0', '--timeout', '120', '--json', '--set', 'delete.topic.enable=false']
    const { nodes } = JSON.parse(stdoutOf('up', await samsa(...up, ...scenario.upFlags)))
    const epochBefore = await queryNodes(nodes, timeoutMs, controllerEpoch)
    const ran = await samsa(
      'chaos',
      'run',
      ...scenario.runFlags,
      '--recovery',
      '90',
      '--json',
      '--',
      'sh',
      'scenario.sh',
    )
    const verdict = JSON.parse(stdoutOf('chaos run', { ...ran, code: ran.stdout === '' ? ran.code : 0 }))
    const truth = await queryNodes(nodes, timeoutMs, (client) =>
      truthOf(scenario, { ...verdict, cwd, client, epochBefore }),
    )
    const { result, passed, reasons } = verdict
    const isPass = resultOf[truth] === 'passed'
    const isRight =
      result === resultOf[truth] &&
      passed === isPass &&
      ran.code === (isPass ? 0 : 1) &&
      (reasonOf[truth]?.test(reasons.join('\n')) ?? true)
    if (!isRight) {
      await writeFile(join(cwd, 'output'), ran.stderr + ran.stdout)
      const filter = (path: string) => !/node-\d$|\.sock$/.test(path)
      await cp(cwd, resolve('dist-test', `wrong-verdict-${scenario.seed}`), {
        recursive: true,
        preserveTimestamps: true,
        filter,
      })
    }
    const flags = [...scenario.upFlags, ...scenario.runFlags].join(' ')
    return {
      truth,
      result,
      isRight,
      details: [flags, ...scenario.steps.map(({ command }) => command), ...reasons].join('\n'),
    }
  } finally {
    await samsa('down', '--wipe', '--grace', '0.1')
    await removeFolder(cwd)
  }
}

interface Run {
  readonly cwd: string
  readonly client: Cluster
  readonly topic: string
  readonly history: string
  readonly epochBefore: number
}

async function controllerEpoch(client: Cluster): Promise<number> {
  return (await describeQuorum(client, timeoutMs)).leaderEpoch
}

async function truthOf({ steps, partitions, exitCode }: Scenario, run: Run): Promise<Truth> {
  const { cwd, client, topic, epochBefore } = run
  if (/^\d (?!0$)/m.test(await readFile(join(cwd, 'exits'), 'utf8'))) return 'a node crashed'
  for (const partition of range(partitions)) if (await isLogWrong(run, partition)) return 'the stored log is wrong'
  if (exitCode !== 0) return 'the script failed'
  const timeOf = (name: string) =>
    stat(join(cwd, name)).then(
      ({ mtimeMs }) => mtimeMs,
      () => undefined,
    )
  const timed = await Promise.all(
    steps.map(async ({ kind }, at) => ({ kind, from: await timeOf(`begun-${at}`), to: await timeOf(`done-${at}`) })),
  )
  const faults = timed.filter(({ kind, to }) => kind !== 'other' && to !== undefined)
  if (faults.length === 0) return 'no fault was injected'
  const query = { topic, partition: undefined, since: Math.floor(faults[0].from), maxEvents: 10_000 }
  const { events } = await describeHistory(client, query, timeoutMs)
  if (events.some(isFailover) || (await controllerEpoch(client)) > epochBefore) return 'the cluster reacted'
  return faults.some(({ kind }) => kind === 'degradation') ? 'a node was degraded' : 'no fault had an effect'
}

/** Returns whether a partition has lost its leader or an in-sync replica, other than by an operator's request. */
function isFailover(event: HistoryEvent): boolean {
  if (event.kind !== 'changed' || /^(reassignment|preferred|balancing)/.test(event.reason ?? '')) return false
  const { before, after } = event
  return event.reason !== 'leaderAsked' || before.isr.some((id) => !after.isr.includes(id))
}

/** Returns whether the leader's log lacks an acknowledged record, or has records twice or out of order. */
async function isLogWrong({ client, topic, history }: Run, partition: number): Promise<boolean> {
  const nodeId = await client.retry(timeoutMs, () => client.leaderOf(topic, partition))
  const stored = new Map<string, number>()
  const lastSeqs = new Map<string, number>()
  // The pages include the records beyond the high watermark.
  for (let from = 0, end = 1; from < end;) {
    const page = await readStored(client, { nodeId, topic, partition }, from, timeoutMs)
    for (const batch of page.batches)
      for (const { offset, value } of await storedRecords(batch, topic, partition)) {
        const [producer, , seq] = String(value).split(' ')
        if (Number(seq) <= (lastSeqs.get(producer) ?? -1)) return true
        lastSeqs.set(producer, Number(seq))
        stored.set(`${producer} ${seq}`, offset)
      }
    ;[from, end] = [page.nextOffset, page.storedEndOffset]
  }
  const events = (await readFile(history, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const acked = events.filter((event) => event.e === 'acked' && event.partition === partition)
  assert(acked.length > 0, 'the partition has acknowledged records')
  return acked.some(({ producer, seq, count, offset }) =>
    range(count).some((at) => {
      const actual = stored.get(`${producer} ${seq + at}`)
      return actual === undefined || (offset >= 0 && actual !== offset + at)
    }),
  )
}
