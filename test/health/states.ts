/**
 * The table of the states into which states.long.test.ts puts a cluster. Node 1 is the active controller and serves the
 * observers, and most states affect node 3.
 */
import { readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { FaultKind } from '../../lib/common/fault-table.ts'
import { runChild, stdoutOf } from '../support/children.ts'
import { program, samsa } from '../support/node-process.ts'
import { noSmallDisk, withOwnMounts } from '../support/small-disk.ts'
import { until } from '../support/waiting.ts'
import type { Site } from './interfaces.ts'

export interface State {
  readonly name: string
  /** The row of the table of faults that this state covers. */
  readonly fault?: FaultKind
  /** Commands, or a function that may return the manual step that the problem's message asks for. */
  readonly enter: readonly string[] | ((site: Site) => Promise<void | (() => Promise<void>)>)
  readonly rating: string
  /** The states of the nodes 1, 2 and 3. */
  readonly nodes: string
  /** All problems and warnings, each with its nodes. */
  readonly findings: readonly string[]
  /** The alerts that fire, other than `ClusterProblem` and `ClusterWarning`, which follow the findings. */
  readonly alerts: readonly string[]
  /** Whether a replica is behind its leader although no finding reports it. */
  readonly hasLaggingReplica?: true
  /** The warnings about past events, which outlast the fix. */
  readonly remaining?: readonly string[]
  /** The commands that remove the state's topics. Its problems must end through the suggested fixes. */
  readonly leave?: readonly string[]
  readonly skip?: string | false
}

const healthy = { rating: 'healthy', nodes: 'running running running', findings: [], alerts: [] }
const without3 = (state: string, causes: readonly string[], ...alerts: string[]) => ({
  rating: 'degraded',
  nodes: `running running ${state}`,
  findings: [...causes, 'underReplicated'],
  alerts: [...alerts, 'ReplicasBehind'],
})
const injected = (...ids: number[]) => ids.map((id) => `injectedFault ${id}`)
const chaos = (fault: FaultKind, words: string) => ({
  name: `${fault} ${words}`,
  fault,
  enter: [`chaos ${fault} ${words}`],
})
const dead = without3('dead', ['dead 3'], 'ScrapeFailed')
const cutOff = (...ids: number[]) => without3('fenced', ['fenced 3', 'slowNode 3', ...injected(...ids)])
const slow = (...alerts: string[]) => without3('slow', ['slowNode 3', ...injected(3)], ...alerts)

export const states: readonly State[] = [
  {
    name: 'single replicas',
    enter: ['topic create single --partitions 3 -r 1'],
    ...healthy,
    leave: ['topic delete single'],
  },
  {
    name: 'a running reassignment',
    enter: beginReassignment,
    hasLaggingReplica: true,
    ...healthy,
    leave: ['topic delete moving', 'reassign status'],
  },
  {
    name: 'maintenance',
    enter: ['cluster maintenance enable 3'],
    ...healthy,
    nodes: 'running running maintenance',
    findings: ['maintenance 3'],
  },
  { ...chaos('kill', '3'), ...dead },
  {
    name: 'stop 3, which two topics need',
    fault: 'stop',
    enter: [
      'topic create single --partitions 3 -r 1',
      'topic create strict --config min.insync.replicas=3',
      'chaos stop 3',
    ],
    ...without3(
      'dead',
      ['dead 3', 'offline', 'underMinIsr'],
      'ScrapeFailed',
      'PartitionsWithoutLeader',
      'WritesRefused',
    ),
    rating: 'outage',
    leave: ['topic delete single strict'],
  },
  { ...chaos('pause', '3'), ...without3('unresponsive', ['unresponsive 3'], 'ScrapeFailed') },
  {
    ...chaos('kill', '2 3'),
    rating: 'outage',
    nodes: 'running dead dead',
    findings: ['noController', 'dead 2', 'dead 3'],
    alerts: ['NoActiveController', 'ScrapeFailed'],
    hasLaggingReplica: true,
  },
  {
    ...chaos('kill', 'all'),
    fault: 'kill-all',
    rating: 'outage',
    nodes: 'dead dead dead',
    findings: ['noController', 'dead 1', 'dead 2', 'dead 3'],
    alerts: ['ScrapeFailed'],
  },
  { ...chaos('isolate', '3'), ...cutOff(3) },
  { ...chaos('isolate', '3 --out'), fault: 'one-way', ...cutOff(3) },
  { ...chaos('split', '1,2/3'), ...cutOff(1, 2, 3) },
  { ...chaos('link', '2 3'), ...without3('running', ['badLink 2,3', ...injected(2)]) },
  { ...chaos('link', '1 3'), ...without3('fenced', ['fenced 3', 'badLink 1,3', ...injected(1)]) },
  { ...chaos('slow', '3 --delay 450ms'), ...slow() },
  { ...chaos('cpu-slow', '3'), ...slow('SlowNode') },
  { ...chaos('disk-slow', '3 --delay 700ms'), ...slow('SlowNode') },
  { ...chaos('disk-full', '3'), ...without3('impaired', ['diskFull 3', ...injected(3)]) },
  { ...chaos('skew', '3 +30s'), ...healthy, rating: 'degraded', findings: injected(3) },
  { ...chaos('clients', 'refuse'), ...healthy, rating: 'degraded', findings: injected(1, 2, 3) },
  {
    name: 'missing files',
    enter: removeSegment,
    ...healthy,
    rating: 'degraded',
    nodes: 'running running impaired',
    findings: ['missingFiles 3', 'possibleLoss'],
    alerts: ['ClusterWarning possibleLoss'],
    // The only replica was elected without its records.
    remaining: ['possibleLoss'],
    leave: ['topic delete archive'],
  },
  {
    name: 'read errors',
    enter: breakSector,
    ...healthy,
    rating: 'degraded',
    nodes: 'running running impaired',
    findings: ['corruptLogs 3', 'readErrors 3'],
    leave: ['topic delete worn'],
  },
  // A node that has lost its disk restarts, and copies its replicas again.
  { name: 'rollback 3', fault: 'rollback', enter: ['chaos backup 3', 'chaos rollback 3 --force'], ...healthy },
  { ...chaos('wipe', '3 --force'), ...healthy },
  {
    name: 'a full disk',
    enter: fillDisk,
    ...without3('impaired', ['diskFull 3'], 'DiskAlmostFull'),
    skip: noSmallDisk,
  },
]

async function beginReassignment({ must }: Site): Promise<() => Promise<void>> {
  await must('topic create moving --partitions 1 -r 2')
  await must('produce moving', `${'x'.repeat(100_000)}\n`.repeat(50))
  await must('reassign execute --topics moving --replication-factor 3 --throttle 1000')
  return async () => {
    const { reassignments } = JSON.parse(await must('reassign status --json'))
    if (reassignments.length !== 1) throw new Error('the reassignment has ended before it was observed')
  }
}

async function removeSegment({ must, dir }: Site): Promise<() => Promise<void>> {
  const folder = join(dir, 'node-3', 'segments')
  // A node would copy a replicated partition again, so that no problem would remain.
  await must('topic create archive --partitions 3 -r 1')
  for (const partition of [0, 1, 2])
    await must(`produce archive --partition ${partition}`, `${'x'.repeat(100_000)}\n`.repeat(50))
  const find = async () => (await readdir(folder, { recursive: true })).find((name) => /^archive.*\.log$/.test(name))
  const file = join(folder, await until('the topic has a segment file', find, 120_000))
  await must('chaos stop 3')
  await rename(file, join(dir, '..', 'segment'))
  await must('chaos start 3')
  return () => rename(join(dir, '..', 'segment'), file)
}

/** Makes the only copy of a record unreadable on node 3. The record must be served again when the disk recovers. */
async function breakSector({ must, run, dir, untilHealthy }: Site): Promise<() => Promise<void>> {
  await must('topic create worn --partitions 3 -r 1')
  for (const partition of [0, 1, 2]) await must(`produce worn --partition ${partition}`, 'unreadable\n')
  await must('chaos stop 3')
  const [flag, fixture] = [join(dir, '..', 'bad-sector'), pathToFileURL('dist-test/health/bad-sector.fixture.js')]
  const env = { SAMSA_DIR: dir, SAMSA_NODE_OPTIONS: `--import ${fixture.href}`, BAD_SECTOR: flag }
  stdoutOf('chaos start 3', await samsa(['chaos', 'start', '3'], { env }))
  await untilHealthy()
  await writeFile(flag, '')
  await until('node 3 has failed to read', async () => {
    await run('consume worn --exit-at-end --timeout 2')
    return (await run('status')).stdout.includes('could not read')
  })
  return async () => {
    await rm(flag)
    if ((await must('consume worn --exit-at-end')) !== 'unreadable\n'.repeat(3)) throw new Error('a record is lost')
    for (const action of ['stop', 'start']) await must(`chaos ${action} 3`)
  }
}

/** Restarts node 3 on a small, empty file system in its own mount namespace, and fills that file system. */
async function fillDisk({ must, dir, untilHealthy }: Site): Promise<() => Promise<void>> {
  await must('chaos stop 3')
  const script = 'mount -t tmpfs -o size=100m none "$1/node-3" && "$2" "$3" chaos start 3 --dir "$1"'
  stdoutOf(
    script,
    await runChild(withOwnMounts[0], [...withOwnMounts.slice(1), script, 'sh', dir, process.execPath, program]),
  )
  const { nodes } = await untilHealthy()
  const filler = join(`/proc/${nodes[2].pid}/root`, dir, 'node-3', 'filler')
  await writeFile(filler, Buffer.alloc(100 << 20)).catch((error) => {
    if (error.code !== 'ENOSPC') throw error
  })
  await must('produce orders --timeout 60', `${'x'.repeat(1000)}\n`.repeat(2000))
  return () => rm(filler)
}
