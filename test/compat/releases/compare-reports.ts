/** Compares the stdout and exit codes of this build and of releases, for every command under every condition. */
import { forEachLimited } from '../../../lib/io/concurrency.ts'
import { runChild } from '../../support/children.ts'
import { changes, clusterChanges, reads, type Row } from '../../tools/cli/reports/commands.ts'
import { conditions } from '../../tools/cli/reports/conditions.ts'
import { startCluster, startRound } from '../../tools/cli/reports/round.ts'
import { differenceOf, knownDifferences, type Output } from './report-differences.ts'

type Cell = Row & { readonly command: string; readonly name: string; readonly build: string; readonly format: string }

/** The further condition in which no broker is running. */
const stopped = { stopped: '--bootstrap 127.0.0.1:1' }

/** Returns whether every difference from a release is an addition, or has a known reason. This build is the first. */
export async function compareReports(programs: ReadonlyMap<string, string>, only: RegExp): Promise<boolean> {
  const teardowns = []
  const [own, ...releases] = programs.keys()
  const cluster = await startCluster({ teardown: (end) => teardowns.push(end) }, (words, { env, ...options }) =>
    runChild(process.execPath, [programs.get(own), ...words], { ...options, env: { ...process.env, ...env } }),
  )
  const found = new Map<string, string[]>()
  let count = 0
  try {
    for (const condition of [...Object.keys(conditions), 'stopped'].filter(
      (name) => name !== 'twin' && only.test(name),
    )) {
      console.error(`Condition: ${condition}`)
      const outputs = await runRound(cluster, programs, condition)
      for (const [key, output] of outputs.get(own))
        for (const release of releases) {
          count++
          const difference = differenceOf(outputs.get(release).get(key), output)
          if (difference === undefined) continue
          const text = `${release}: ${condition}: ${key}: ${difference}`
          const reason = knownDifferences.find(({ pattern }) => pattern.test(text))?.reason ?? 'UNEXPLAINED'
          found.set(reason, [...(found.get(reason) ?? []), text])
        }
    }
  } finally {
    for (const end of teardowns) await end()
  }
  console.log(`${count} pairs of results were compared.`)
  for (const [reason, texts] of found)
    console.log(
      `${reason} (${texts.length})\n  ${texts.slice(0, reason === 'UNEXPLAINED' ? Infinity : 2).join('\n  ')}`,
    )
  return !found.has('UNEXPLAINED')
}

/** Returns the outputs by build and by command line. All builds read the same resources, but change their own. */
async function runRound(cluster, programs: ReadonlyMap<string, string>, condition: string) {
  const builds = [...programs.keys()]
  const cellsOf = (rows: Readonly<Record<string, Row>>, build: string, format: string): Cell[] =>
    Object.entries(rows).map(([command, row]) => {
      const own = `-${command.replaceAll(' ', '-')}-${builds.indexOf(build)}${format === '' ? 't' : 'j'}`
      return { ...row, command, build, format, name: `my-${condition}${rows === reads ? '' : own}` }
    })
  const [reading, changing, last] = [reads, changes, clusterChanges].map((rows) =>
    builds.flatMap((build) => ['', '--json'].flatMap((format) => cellsOf(rows, build, format))),
  )
  const prepared = [...cellsOf(reads, builds[0], ''), ...changing, ...last]
  const round = condition in stopped ? undefined : await startRound(cluster, condition, prepared)
  const outputs = new Map(builds.map((build) => [build, new Map<string, Output>()]))
  const run = async (cell: Cell): Promise<void> => {
    const { command, name, build, format, words = [], input = '', invalid = '--flying', mayFail = '' } = cell
    const isShort = ['leaderless', 'stopped', ...mayFail.split(' ')].includes(condition)
    // Only one build could unregister the broker.
    const more = [
      condition === 'invalid' ? invalid : [],
      command === 'cluster unregister' ? '--dry-run' : [],
      stopped[condition] ?? [],
    ]
    const fill = (text: string): string =>
      text
        .replace('.dump', `.${builds.indexOf(build)}${format.length}`)
        .replaceAll('@', name)
        .replaceAll('TIMEOUT', isShort ? '2' : '60')
        .replace('RATIO', condition === 'invalid' ? '50' : '0.4')
    const line = fill([command, words, ...more, format || [], '--timeout TIMEOUT'].flat().join(' '))
    const options = { cwd: cluster.cwd, env: { ...process.env, ...cluster.env }, input: fill(input) }
    const { code, stdout, stderr } = await runChild(
      process.execPath,
      [programs.get(build), ...line.split(' ')],
      options,
    )
    outputs.get(build).set(`${command} ${format}`.trim(), { code, stdout: stdout.replaceAll(name, '@'), stderr })
  }
  const runAll = async (): Promise<void> => {
    await forEachLimited(reading, 6, run)
    await forEachLimited(changing, 6, run)
  }
  await (round === undefined ? runAll() : round.restricted(runAll))
  if (['leaderless', 'stopped'].includes(condition)) await forEachLimited(last, 6, run)
  else {
    // These commands move leaders and replicas. A first pass, whose results are overwritten, leaves the cluster in the
    // state in which each later pass begins, so that the first build has no more work than the others.
    for (const cell of [...cellsOf(clusterChanges, builds[0], ''), ...last]) {
      await run(cell)
      if (cell.after !== undefined) await cluster.output(`${cell.after} --timeout 120`)
    }
  }
  await round?.repair()
  await round?.end()
  return outputs
}
