/**
 * Puts one cluster into each state of states.ts. Every interface must come to report exactly that state, and the
 * suggested fixes must end it. The variable STATES selects states by a regular expression.
 */
import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t, { type Test } from 'tap'
import { Producer } from '../../lib/client/index.ts'
import { faultsIn } from '../../lib/common/fault-table.ts'
import { commandsWith } from '../support/commands.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'
import { findChromium, startChromium } from '../web/page/browser.ts'
import { alertNames, firingAlerts, metricNames, noPromtool } from './alerts.ts'
import { fromBundle, fromCommand, fromMetrics, fromPage, readingOf, scrape } from './interfaces.ts'
import { type State, states } from './states.ts'

t.setTimeout(3_600_000)

const chromium = findChromium()
const skip = (chromium === undefined && 'there is no Chromium') || noPromtool

/** Whether a replica that is out of sync counts as stalled depends on the duration of the fault. */
const sometimes = 'ReplicasStalled'

t.test('the states cover every fault of a cluster, and every alert', async (t) => {
  t.strictSame(
    new Set(states.flatMap(({ fault }) => fault ?? [])),
    new Set([...faultsIn('command'), ...faultsIn('run')]),
  )
  const expected = states.flatMap(alertsOf).map((alert) => alert.split(' ')[0])
  t.strictSame(
    alertNames.filter((name) => !expected.includes(name)),
    [sometimes],
  )
})

t.test('every interface reports the same, true state', { skip }, async (t) => {
  const site = await startSite(t)
  const own = await until('node 1 responds', () => scrape(site.urls[0]))
  t.strictSame(
    metricNames.filter((name) => !own.includes(`# TYPE ${name} `)),
    [],
    'all metrics of the alerts exist',
  )
  for (const state of states.filter(({ name }) => new RegExp(process.env['STATES'] ?? '').test(name))) {
    await t.test(state.name, { skip: state.skip }, async (t) => {
      await until('node 1 is the active controller, and every node leads a partition', async () => {
        const { quorum, nodes } = await site.untilHealthy()
        if (quorum.leaderId === 1 && nodes.every(({ partitionsLed }) => partitionsLed > 0)) return true
        await site.run(quorum.leaderId === 1 ? 'leader elect' : 'quorum transfer 1')
        return false
      })
      const manualStep = typeof state.enter === 'function' ? await state.enter(site) : await site.mustAll(state.enter)
      await checkInterfaces(t, site, state)
      const { stdout } = await site.run('status')
      await manualStep?.()
      await site.mustAll([...new Set(stdout.match(/(?<=Fix: samsa ).*/g))])
      await comesTo(t, 'the fix', () => fromPage(site.page), {
        rating: 'healthy',
        nodes: 'running running running',
        findings: state.remaining ?? [],
      })
      await site.mustAll(state.leave ?? [])
    })
  }
})

function alertsOf({ alerts, findings, nodes }: State): string[] {
  const general = nodes.startsWith('dead') ? [] : findings.filter((finding) => finding.includes(' '))
  return [
    ...alerts,
    ...general.map((finding) => `Cluster${finding.startsWith('maintenance') ? 'Warning' : 'Problem'} ${finding}`),
  ].sort()
}

/** Reads an interface until it has the expected value, because a cluster needs time to detect a fault. */
async function comesTo(t: Test, name: string, read: () => Promise<unknown>, expected: unknown): Promise<void> {
  let last: unknown
  const matches = async () => isDeepStrictEqual((last = await read().catch(String)), expected)
  await until(name, matches).catch(() => undefined)
  t.strictSame(last, expected, name)
}

async function checkInterfaces(t: Test, site: Awaited<ReturnType<typeof startSite>>, state: State): Promise<void> {
  const { rating, nodes, findings } = state
  const { urls, page, bootstrap, folder } = site
  const check = (name: string, read: () => Promise<unknown>, expected: unknown = { rating, nodes, findings }) =>
    comesTo(t, name, read, expected)
  const isOptional = (alert: string) =>
    (alert === sometimes && (state.hasLaggingReplica || findings.includes('underReplicated'))) ||
    (alert === 'DiskAlmostFull' && site.hasLittleSpace && !state.alerts.includes(alert))
  const alerts = async () =>
    (await firingAlerts(await Promise.all(urls.map(scrape)), folder)).filter((alert) => !isOptional(alert))
  const column = async () =>
    (await site.run('status')).stdout
      .match(/(?<=^ +\d +)[a-z]+/gm)
      .join(' ')
      .replace('stopped', 'dead')
      .replace('paused', 'unresponsive')
  const commands = async (...lines: string[]) => {
    for (const line of lines) await check(line, () => fromCommand(site, line))
    await check('the table of status', column, nodes)
  }
  const common = () => [check('debug bundle', () => fromBundle(site)), check('alerts', alerts, alertsOf(state))]
  if (nodes.startsWith('dead')) {
    await check('the open web UI', () => fromPage(page), {
      rating: 'unknown',
      nodes: 'unknown unknown unknown',
      findings: [],
    })
    await Promise.all([...common(), commands('status')])
    t.equal((await site.run(`status -b ${bootstrap} --timeout 1`)).code, 3)
    t.strictSame(
      (await site.run('explain orders')).stderr.match(/Node \d is \w+/g),
      [1, 2, 3].map((id) => `Node ${id} is dead`),
    )
    return
  }
  await check('the open web UI', () => fromPage(page))
  const later = await site.openPage()
  await Promise.all([
    ...common(),
    commands('status', `status -b ${bootstrap}`, 'explain orders'),
    check('a new web UI', () => fromPage(later)).then(() => later.close()),
    ...urls.flatMap((url, index) =>
      /dead|unresponsive/.test(nodes.split(' ')[index])
        ? []
        : [
            check(`HTTP of node ${index + 1}`, async () => readingOf(await (await fetch(`${url}/api/health`)).json())),
            check(`metrics of node ${index + 1}`, async () => fromMetrics(await scrape(url))),
          ],
    ),
  ])
}

async function startSite(t: Test) {
  const folder = await temporaryFolder()
  const dir = join(folder, 'cluster')
  const { run, output: must } = commandsWith(() => ({ env: { SAMSA_DIR: dir, SAMSA_BOOTSTRAP: '' } }))
  t.teardown(() => run('down --wipe --grace 1').then(() => removeFolder(folder)))
  const { nodes, bootstrap } = JSON.parse(
    await must('up --port 0 --timeout 120 --json --set samsa.disk.reserve.bytes=0'),
  )
  const urls: string[] = nodes.map(({ httpPort }) => `http://127.0.0.1:${httpPort}`)
  await must('topic create orders --partitions 3')
  t.teardown(keepWriting(bootstrap))
  const browser = await startChromium(chromium ?? '')
  t.teardown(() => browser.close())
  const context = await browser.newContext({ reducedMotion: 'reduce' })
  const openPage = async () => {
    const page = await context.newPage()
    await page.goto(`${urls[0]}/#/nodes`)
    return page
  }
  const untilHealthy = () =>
    until('the cluster is healthy', async () => {
      const status = JSON.parse((await run('status --json')).stdout)
      return status.healthy && status
    })
  const mustAll = async (lines: readonly string[]) => {
    for (const line of lines) await must(line)
  }
  const { bavail, blocks } = await statfs(folder)
  const hasLittleSpace = bavail / blocks < 0.2
  return {
    folder,
    dir,
    run,
    must,
    mustAll,
    untilHealthy,
    bootstrap,
    urls,
    openPage,
    page: await openPage(),
    hasLittleSpace,
  }
}

/** Writes to every partition, because a disk fault shows only during writes. Faults make some of the writes fail. */
function keepWriting(bootstrapServers: string): () => Promise<void> {
  const producer = new Producer({ bootstrapServers })
  let count = 0
  const timer = setInterval(
    () => void producer.send('orders', { value: 'x', partition: count++ % 3 }).catch(() => undefined),
    100,
  )
  return () => {
    clearInterval(timer)
    return producer.close().catch(() => undefined)
  }
}
