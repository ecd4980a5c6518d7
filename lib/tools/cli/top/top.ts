/** `samsa top`: shows node and topic activity, based on the nodes' metrics endpoints. */
import type { TopFlags } from './flags.ts'
import { exit, Failure } from '../../common/failure.ts'
import { readings } from '../shared/interruption.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { bytes, count, duration } from '../../../common/quantities.ts'
import { fittingTable, print, printJson, redraw } from '../shared/output.ts'
import { limitWord } from '../../access/quota-syntax.ts'
import { adminUser } from '../../local-cluster/security-files.ts'
import { passwordOf } from '../user/settings.ts'
import {
  type GroupStats,
  groupStats,
  type NodeStats,
  nodeStats,
  parseMetrics,
  type Reading,
  type ThrottledClient,
  throttledClients,
  type TopicStats,
  topicStats,
} from './statistics.ts'
import { basicAuthorization, sendHttp, withoutCredentials } from '../../../client/http/send.ts'
import { reportIgnoredProfile } from '../target/ignored-profile.ts'

const requestTimeoutMs = 3000
const topicsShown = 10

/** Shows the statistics. On a terminal, it refreshes them until it is interrupted. */
export async function top(given: readonly string[], flags: TopFlags): Promise<number> {
  if (given.length === 0) reportIgnoredProfile(flags)
  const ids = given.length > 0 ? new Map<string, number>() : await nodeIdsByUrl(flags.dir)
  const targets = [...given, ...ids.keys()]
  const urls = targets.map(withoutCredentials)
  const isWatched = process.stdout.isTTY && flags.json !== true
  const password = given.length > 0 ? undefined : await passwordOf(flags.dir, adminUser)
  const headers = password === undefined ? {} : { authorization: basicAuthorization(adminUser, password) }
  let before: ReadonlyMap<string, Reading> | undefined
  for await (const now of readings(flags.interval * 1000, () => readAll(targets, headers))) {
    if (before === undefined && now.size === 0)
      throw new Failure(exit.unreachable, `no node is responding at ${urls.join(', ')}.`, {
        advice: '"samsa status" shows the nodes of a cluster.',
      })
    const pairs = [...now].flatMap(([url, reading]) => {
      const earlier = before?.get(url)
      return earlier === undefined ? [] : [[url, earlier, reading] as const]
    })
    const isFirst = before === undefined
    before = now
    if (isFirst) continue
    const nodes = pairs.map(([url, earlier, reading]) => nodeStats(url, earlier, reading))
    const topics = topicStats(pairs.map(([, earlier, reading]) => [earlier, reading]))
    const throttled = pairs.flatMap(([url, earlier, reading]) =>
      throttledClients(earlier, reading).map((client) => ({ url, ...client })),
    )
    const groups = groupStats([...now.values()])
    if (flags.json === true) printJson({ nodes, topics, groups, throttled })
    else {
      const lines = [...screen(urls, ids, nodes, topics), ...groupLines(groups), ...throttledLines(throttled, ids)]
      if (isWatched) redraw(lines)
      else print(lines.join('\n'))
    }
    if (!isWatched) return exit.ok
  }
  return exit.interrupted
}

/** Returns the ids of a local cluster's nodes by their HTTP URLs. Throws Failure. */
async function nodeIdsByUrl(dir: string): Promise<ReadonlyMap<string, number>> {
  const { nodes } = await requireState(dir)
  const urls = nodes.flatMap(({ id, host, httpPort }) =>
    httpPort === null ? [] : [[`http://${host}:${httpPort}`, id] as const],
  )
  if (urls.length > 0) return new Map(urls)
  throw new Failure(exit.notFound, `the nodes in ${dir} have no HTTP listener.`, {
    advice: `Restart them to enable it: "samsa down${dirFlag(dir)}", then "samsa up${dirFlag(dir)}".`,
  })
}

/** Samples the metrics of all nodes that respond. */
export async function readAll(
  urls: readonly string[],
  headers: Readonly<Record<string, string>>,
): Promise<ReadonlyMap<string, Reading>> {
  const readings = await Promise.all(
    urls.map(async (url) => {
      try {
        const { status, text } = await sendHttp(new URL('/metrics', url).href, {
          headers: { ...headers, 'X-Prometheus-Scrape-Timeout-Seconds': String(requestTimeoutMs / 1000) },
          timeoutMs: requestTimeoutMs,
        })
        if (status >= 300 || !/^samsa_/m.test(text)) return []
        return [[withoutCredentials(url), { atMs: performance.now(), series: parseMetrics(text) }] as const]
      } catch {
        return []
      }
    }),
  )
  return new Map(readings.flat())
}

function groupLines(groups: readonly GroupStats[]): readonly string[] {
  if (groups.length === 0) return []
  const rows = groups.slice(0, topicsShown).map(({ group, members, lag }) => [group, members, count(lag)])
  return ['', ...fittingTable([], ['GROUP', 'MEMBERS', 'LAG'], rows).split('\n')]
}

function throttledLines(
  throttled: readonly (ThrottledClient & { readonly url: string })[],
  ids: ReadonlyMap<string, number>,
): readonly string[] {
  if (throttled.length === 0) return []
  const rows = throttled
    .slice(0, topicsShown)
    .map(({ clientId, user, quota, url, paused }) => [
      clientId,
      user,
      limitWord(quota),
      ids.get(url) ?? url.replace('http://', ''),
      `${Math.round(paused * 100)} %`,
    ])
  return ['', ...fittingTable([], ['THROTTLED CLIENT', 'USER', 'QUOTA', 'NODE', 'TIME THROTTLED'], rows).split('\n')]
}

function screen(
  urls: readonly string[],
  ids: ReadonlyMap<string, number>,
  nodes: readonly NodeStats[],
  topics: readonly TopicStats[],
): string[] {
  const perSecond = (value: number): string => `${bytes(Math.round(value))}/s`
  const rows = urls.map((url) => {
    const node = nodes.find((stats) => stats.url === url)
    const name = ids.get(url) ?? url.replace('http://', '')
    if (node === undefined) return [name, 'no response', '', '', '', '', '', '', '']
    const { produceP99Ms: p99 } = node
    return [
      name,
      `${Math.round(node.cpu * 100)} %`,
      bytes(node.memoryBytes),
      node.leaders,
      node.underReplicated,
      count(Math.round(node.recordsIn)),
      perSecond(node.bytesIn),
      perSecond(node.bytesOut),
      p99 === null ? '-' : p99 === Infinity ? '> 10 s' : `< ${duration(p99)}`,
    ]
  })
  const heading = ['NODE', 'CPU', 'MEMORY', 'LEADS', 'UNDER-REPLICATED', 'RECORDS/S', 'IN', 'OUT', 'PRODUCE P99']
  const busiest = topics
    .slice(0, topicsShown)
    .map((stats) => [
      stats.topic,
      count(Math.round(stats.recordsIn)),
      perSecond(stats.bytesIn),
      perSecond(stats.bytesOut),
    ])
  return [
    ...fittingTable(['MEMORY', 'UNDER-REPLICATED'], heading, rows).split('\n'),
    ...(busiest.length === 0
      ? []
      : ['', ...fittingTable([], ['TOPIC', 'RECORDS/S', 'IN', 'OUT'], busiest).split('\n')]),
  ]
}
