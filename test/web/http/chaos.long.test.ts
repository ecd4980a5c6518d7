/** Tests the web UI's fault injection on a `samsa up` cluster, including the failover of the UI to another node. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Consumer } from '../../../lib/client/index.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { removeClusterFolder, samsa, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { askAt, eventsUntil } from './node-http.ts'

interface Cluster {
  readonly bootstrap: string
  readonly nodes: readonly { readonly id: number; readonly host: string; readonly httpPort: number }[]
}

t.test('kills a leader through its own HTTP API, and watches and restarts it from another node', async (t) => {
  const folder = await temporaryFolder()
  const dir = ['--dir', join(folder, 'c')]
  t.teardown(() => removeClusterFolder(folder))
  const up = await samsa(['up', '--port', '0', '--json', ...dir])
  t.equal(up.code, 0, up.stderr)
  const { bootstrap, nodes } = JSON.parse(up.stdout) as Cluster
  const urls = new Map(nodes.map(({ id, host, httpPort }) => [id, `http://${host}:${httpPort}`]))
  assertMatch(t, (await samsa(['up', ...dir])).stdout, containing(`Web UI:    ${urls.get(1)}`))
  const [first = ''] = urls.values()
  await askAt(first)('POST', '/api/topics', { name: 'orders', partitions: 1 })

  const leaderIn = (data: Readonly<Record<string, unknown>>): number | undefined =>
    (data['partitions'] as { leader: number }[])[0]?.leader
  const live = '/api/live?partitions=orders'
  const leader = await eventsUntil(`${first}${live}`, (event, data) =>
    event === 'partitions' ? leaderIn(data) : undefined,
  )
  const ask = askAt(urls.get(leader) ?? '')
  const { token, pages } = (await ask('GET', '/api/session')).json as { token: string; pages: Record<string, string> }
  t.strictSame(pages, Object.fromEntries(urls))
  const kill = { action: 'kill', nodes: [leader] }
  t.equal((await ask('POST', '/api/chaos', kill)).status, 403, 'the token is required')
  assertMatch(t, await ask('POST', '/api/chaos', { action: 'kill', nodes: [99] }, { 'samsa-token': token }), {
    status: 409,
  })

  const dashboard = await readFile('docs/grafana.json', 'utf8')
  const names = new Set(dashboard.match(/\b(?:kafka|samsa|process|nodejs)_\w+/g))
  const group = new Consumer({ bootstrapServers: bootstrap, groupId: 'g', topics: ['orders'] })
  await until('all metrics of the dashboard have data', async () => {
    await ask('POST', '/topics/orders/records', 'tea')
    await group.commit()
    const texts = await Promise.all(Array.from(urls.values(), (url) => askAt(url)('GET', '/metrics')))
    const missing = [...names].filter((name) => !texts.some(({ text }) => text.includes(`\n${name}`)))
    return missing.length === 0
  })
  await group.close()
  const busy = JSON.parse((await samsa(['top', '--interval', '0.2', '--json', ...dir])).stdout) as { nodes: unknown[] }
  assertMatch(t, busy.nodes, [{ cpu: Number }, { memoryBytes: Number }, { underReplicated: 0 }])

  const survivor = [...urls].find(([id]) => id !== leader)?.[1] ?? ''
  const seen = eventsUntil(`${survivor}${live}`, (event, data) => {
    const now = event === 'partitions' ? leaderIn(data) : undefined
    return now === undefined || now === leader || now < 0 ? undefined : now
  })
  // The node dies before it can respond.
  await ask('POST', '/api/chaos', kill, { 'samsa-token': token }).catch(() => undefined)
  t.not(await seen, leader, 'another node is the leader')

  // The dead node's web UI is still open in the browser, so requests come from its origin.
  const origin = { origin: urls.get(leader) ?? '' }
  const other = askAt(survivor)
  const session = await other('GET', '/api/session', undefined, origin)
  t.equal(session.headers['access-control-allow-origin'], origin.origin)
  const start = { action: 'start', nodes: [leader] }
  const headers = { ...origin, 'samsa-token': (session.json as { token: string }).token }
  t.equal((await other('POST', '/api/chaos', start, headers)).status, 200)
  await until('the node is ready again', async () =>
    ask('GET', '/ready').then(
      ({ status }) => status === 200,
      () => false,
    ),
  )
})
