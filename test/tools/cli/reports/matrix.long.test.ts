/** Runs every administrative command under every condition, and compares its report with the cluster's true state. */
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { forEachLimited } from '../../../../lib/io/concurrency.ts'
import { outputKind } from '../../../../lib/tools/cli/shared/effects.ts'
import { until } from '../../../support/waiting.ts'
import { allCommands } from '../shared/command-tree.ts'
import { changes, clusterChanges, notAdministrative, reads, type Row, type Truth } from './commands.ts'
import { conditions } from './conditions.ts'
import { startCluster, startRound } from './round.ts'

type Cell = Row & { readonly command: string; readonly name: string; readonly condition: string }

t.test('every command that selects a cluster has a row', async (t) => {
  t.strictSame(
    [...Object.keys({ ...reads, ...changes, ...clusterChanges }), ...notAdministrative].sort(),
    allCommands()
      .flatMap(({ name, has }) => (has('--bootstrap') ? name : []))
      .sort(),
  )
})

const cluster = await startCluster(t)
const mayFail = ({ condition, mayFail: listed = '' }: Cell) => ['leaderless', ...listed.split(' ')].includes(condition)
/** The commands whose exit code is a verdict, which their report explains. */
const verdicts = ['status', 'cluster safe-to-stop', 'quorum transfer']

/**
 * Runs a command, and its twin. Only a command that may fail has a short timeout, so speed decides no result.
 * In a healthy cluster, the timeout is longer than a timer or a request can hold.
 */
function execute(cell: Cell) {
  const { command, name, condition, words = [], input = '', invalid = '--flying' } = cell
  const isInvalid = condition === 'invalid'
  const line = [command, words, isInvalid ? invalid : [], '--json --timeout TIMEOUT'].flat().join(' ')
  const runs = (condition === 'twin' ? [1, 2] : [1]).map(async (twin) => {
    const fill = (text: string) =>
      text
        .replace('.dump', `.${twin}`)
        .replaceAll('@', name)
        .replaceAll('TIMEOUT', mayFail(cell) ? '1' : condition === 'healthy' ? '30d' : '60')
        .replace('RATIO', isInvalid ? '50' : '0.4')
    const { code, stdout, stderr } = await cluster.run(fill(line), fill(input))
    return {
      code,
      stdout,
      stderr,
      report: Object.assign(JSON.parse(stdout.split('\n')[0] || (/^\{.*/m.exec(stderr)?.[0] ?? '{}')), { stderr }),
    }
  })
  return Promise.all(runs)
}

/**
 * Runs a command until it has reached every node, unless a node is down. Some commands wait only a few seconds for each
 * node, and on a busy machine the command's own process can be without a core for that long.
 */
function executeFully(cell: Cell) {
  const { command, condition, missesNode } = cell
  if (missesNode === undefined || conditions[condition].down !== undefined) return execute(cell)
  return until(`"${command}" to reach every node`, async () => {
    const results = await execute(cell)
    return !results.some(({ report }) => missesNode(report, condition)) && results
  })
}

const healthyOutputs = new Map<string, string>()

/** Returns what is false about one result. */
async function faultOf(cell: Cell, { code, stdout, report }, truth: Truth): Promise<string | undefined> {
  const { command, condition, compare, effects, claims, second, mayHold } = cell
  const [failure] = report.failures ?? []
  if (code !== (failure?.exitCode ?? 0) && !verdicts.includes(command)) return 'the failures do not match the exit code'
  if (failure !== undefined && Object.keys(failure).join() !== 'exitCode,error,resource,message,advice')
    return 'the failure has another shape'
  if (/TimeoutOverflowWarning|this is a bug/.test(report.stderr)) return 'a bug is reported'
  if (condition === 'healthy' && code === 0) healthyOutputs.set(command, stdout)
  const isSecond = condition === 'twin' && code === second
  if (condition === 'invalid' ? code === 0 : code !== 0 && !isSecond && !mayFail(cell)) return 'unexpected exit code'
  if (condition === 'leaderless' && code > 3) return 'an outage is reported as a fact about a resource'
  if (compare !== undefined) {
    const [reported, actual] = code === 0 ? compare(report, truth) : []
    return isDeepStrictEqual(reported, actual) ? undefined : JSON.stringify({ reported, actual })
  }
  const done = await Promise.all(effects(truth))
  if (code === 0 || isSecond || claims?.(report) === true) return done.includes(false) ? 'not done' : undefined
  if (done.includes(true) && done.includes(false)) return 'partly done'
  // After a timeout, the outcome is unknown.
  return done.includes(true) && code !== 3 && mayHold !== true ? 'done despite the failure' : undefined
}

for (const condition of Object.keys(conditions))
  t.test(`no report is false: ${condition}`, async (t) => {
    const [reading, changing, last] = [reads, changes, clusterChanges].map((rows) =>
      Object.entries(rows).map(([command, row]): Cell => ({
        ...row,
        command,
        condition,
        name: rows === reads ? condition : `${condition}-${command.replaceAll(' ', '-')}`,
      })),
    )
    const round = await startRound(cluster, condition, [...reading, ...changing, ...last])
    t.teardown(() => round.repair().then(() => round.end()))
    const results = new Map<Cell, Awaited<ReturnType<typeof execute>>>()
    const faults: string[] = []
    const runAll = (cells: readonly Cell[]) =>
      round.restricted(() =>
        forEachLimited(
          cells,
          condition === 'twin' ? 3 : 6,
          async (cell) => void results.set(cell, await executeFully(cell)),
        ),
      )
    const check = async (cell: Cell) => {
      for (const result of results.get(cell)) {
        const fault = await faultOf(cell, result, { ...round, ...cluster, name: cell.name, condition })
        if (fault !== undefined)
          faults.push(`${cell.command}: ${fault}: exit ${result.code}: ${result.stderr || result.stdout}`.slice(0, 400))
      }
      results.delete(cell)
    }
    await runAll(reading)
    await runAll(changing)
    // Without a quorum, the true state can be read only after the repair.
    if (condition === 'leaderless') await runAll(last)
    else
      for (const cell of last) {
        await runAll([cell])
        await check(cell)
        if (cell.after !== undefined) await cluster.output(`${cell.after} --timeout 120`)
      }
    await round.repair()
    for (const cell of results.keys()) await check(cell)
    t.strictSame(faults, [])
  })

t.test('a result that is missing cannot be counted, and its failure can be read', async (t) => {
  /** The numbers that identify something, or that describe the command itself. */
  const notCounts = /^(id|version|node|(leader|controller)Id|leaderEpoch|highWatermark|waitedMs|unregistered|throttle)$/
  const faults: string[] = []
  for (const [command, output] of healthyOutputs) {
    const { stdout, stderr } = await cluster.run(`${command} --json --timeout never`)
    const result = outputKind(command, { json: true }) === 'document' ? JSON.parse(output) : []
    const failed = JSON.parse(stdout || /^\{.*/m.exec(stderr)[0])
    if (failed.failures[0].exitCode !== 2) faults.push(`${command}: the failure is missing`)
    if (Array.isArray(result) !== (stdout === '')) faults.push(`${command}: the failure is on the wrong stream`)
    for (const [key, value] of Array.isArray(result) ? [] : Object.entries(result))
      if (
        ['object', 'number'].includes(typeof value) &&
        value !== null &&
        !notCounts.test(key) &&
        failed[key] !== false
      )
        faults.push(`${command}: ${key}`)
  }
  t.strictSame(faults, [])
  t.ok(healthyOutputs.size > 50)
})
