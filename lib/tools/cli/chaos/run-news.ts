/** Publishes the status of a chaos run to the cluster's web UI, through a file that the nodes read. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import type { ChaosNews } from '../../../web/http/types.ts'
import { count, plural } from '../../../common/quantities.ts'
import { historiesPath } from '../../local-chaos/history-file.ts'
import type { ScreenView } from './run-screen.ts'

/** A status that is older than this is not shown. */
const maxAgeMs = 600_000

const newsPath = (dir: string): string => join(historiesPath(dir), 'news.json')

const anomaliesIn = (anomalies: number, acknowledged: number): string =>
  `${plural(anomalies, 'anomaly', 'anomalies')} in ${count(acknowledged)} acknowledged records`

/** Returns the status of a run in progress. */
export function progressNews({ seed, elapsedMs, durationMs, ...view }: ScreenView): ChaosNews {
  const { faultsBegun, faultsPlanned, anomalies, counts } = view
  const seconds = (ms: number): number => Math.round(Math.min(ms, durationMs) / 1000)
  const done =
    faultsPlanned === 0
      ? 'running a scenario'
      : `${seconds(elapsedMs)} of ${seconds(durationMs)} s, fault ${faultsBegun} of ${faultsPlanned}`
  return {
    at: Date.now(),
    text: `Chaos run with seed ${seed}: ${done}, ${anomaliesIn(anomalies, counts.acknowledged)}`,
    tone: anomalies > 0 ? 'bad' : 'plain',
  }
}

/** Returns the status of a run that has finished. */
export function verdictNews({ result, begun, anomalyCount, records }: Verdict): ChaosNews {
  return {
    at: Date.now(),
    text: `Chaos run with seed ${begun?.seed ?? '?'} ${result === 'inconclusive' ? 'was inconclusive' : result}: ${anomaliesIn(anomalyCount, records.acknowledged)}`,
    tone: ({ passed: 'good', failed: 'bad', inconclusive: 'plain' } as const)[result],
  }
}

/** Writes the status file. Errors are ignored, because a full disk must not abort the run. */
export async function tellPages(dir: string, news: ChaosNews): Promise<void> {
  await writeFile(newsPath(dir), JSON.stringify(news)).catch(() => undefined)
}

/** Reads the status file. Returns undefined if it is missing, outdated, or being written. */
export async function readNews(dir: string): Promise<ChaosNews | undefined> {
  try {
    const news = JSON.parse(await readFile(newsPath(dir), 'utf8')) as ChaosNews
    return Date.now() - news.at < maxAgeMs ? news : undefined
  } catch {
    return undefined
  }
}
