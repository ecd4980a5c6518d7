/** Summarizes the outcomes of all builds, and flags the regressions. */

/** A call of an application. */
export interface Call {
  readonly clients: 'running' | 'new'
  readonly name: string
  readonly durationMs: number
  readonly error: string | undefined
}

export interface Outcome {
  readonly calls: readonly Call[]
  readonly wrong: readonly string[]
  /** Counts from the logs of Samsa's current processes. */
  readonly fencings: number
  readonly expiredLeases: number
}

/** The outcomes of each round, by schedule and build. */
export type Results = Record<string, Record<string, Outcome[]>>

function spread(values: readonly number[], digits = 0): string {
  return [...new Set([Math.min(...values), Math.max(...values)].map((value) => value.toFixed(digits)))].join('-')
}

/**
 * Returns a Markdown table, and the flagged builds. A build is flagged for any wrong result, and if even its best
 * round has more errors than the worst round of another build. A build with wrong results is no standard for errors.
 */
export function summarize(results: Results): { readonly table: string; readonly flagged: ReadonlySet<string> } {
  const builds = Object.keys(Object.values(results)[0] ?? {})
  const rows = [['schedule', 'clients', ...builds], Array.from({ length: builds.length + 2 }, () => '---')]
  const flagged = new Set<string>()
  for (const [schedule, byBuild] of Object.entries(results))
    for (const clients of ['running', 'new']) {
      const measured = builds.map((build) => {
        const rounds = byBuild[build].map(({ calls }) => calls.filter((call) => call.clients === clients))
        return {
          build,
          wrong: clients === 'running' ? byBuild[build].flatMap(({ wrong }) => wrong).length : 0,
          errors: rounds.map((calls) => calls.filter(({ error }) => error !== undefined).length),
          seconds: rounds.map((calls) => Math.max(...calls.map(({ durationMs }) => durationMs)) / 1000),
        }
      })
      const allowed = Math.min(...measured.flatMap(({ wrong, errors }) => (wrong > 0 ? [] : Math.max(...errors))))
      const cells = measured.map(({ build, wrong, errors, seconds }) => {
        const isWorse = Math.min(...errors) > allowed
        if (isWorse || wrong > 0) flagged.add(build)
        const counts = isWorse ? `**${spread(errors)}**` : spread(errors)
        return `${wrong > 0 ? `**${wrong} wrong**, ` : ''}${counts} / ${spread(seconds, 1)} s`
      })
      rows.push([schedule, clients, ...cells])
    }
  return { table: rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n'), flagged }
}

/** Describes one trial, with each kind of error and wrong result. */
export function describeOutcome({ calls, wrong }: Outcome): string {
  const texts = [
    ...wrong.map((text) => `WRONG ${text}`),
    ...calls.flatMap(({ name, error }) => (error === undefined ? [] : `${name}: ${error}`)),
  ].map((text) => text.replace(/\d+/g, 'N').slice(0, 160))
  const [longest] = calls.toSorted((a, b) => b.durationMs - a.durationMs)
  return [
    `${calls.length} calls; the longest was ${longest.name} with ${Math.round(longest.durationMs)} ms`,
    ...[...new Set(texts)].map((text) => `    ${texts.filter((other) => other === text).length} x ${text}`),
  ].join('\n')
}
