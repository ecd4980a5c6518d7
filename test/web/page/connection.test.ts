/** The web UI's connection must fail over from a hung node, and must parse events that contain any characters. */
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Worker } from 'node:worker_threads'
import { build } from 'esbuild'
import t from 'tap'
import { until } from '../../support/waiting.ts'

/** A script that stubs the browser globals, opens a connection, and posts its events to the test. */
const program = `
import { parentPort, workerData } from 'node:worker_threads'
import { Connection } from './lib/web/page/live/connection.ts'
Object.defineProperties(globalThis, {
  location: { value: { hash: '' } },
  sessionStorage: { value: { getItem: () => null } },
})
new Connection(workerData, (event) => parentPort.postMessage(event), () => undefined).watch({})
`

t.test('fails over from a hung node, and parses an event that contains U+2028', async (t) => {
  const pages: Record<string, string> = {}
  const serve = async (nodeId: number, live: (response: ServerResponse) => void): Promise<string> => {
    const server = createServer((request, response) => {
      if (request.url?.startsWith('/api/live') === true) live(response)
      else response.end(JSON.stringify({ nodeId, token: null, pages }))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => {
      server.close()
      server.closeAllConnections()
    })
    return (pages[nodeId] = `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  }
  const hung = await serve(1, (response) => response.flushHeaders())
  const failure = { at: 1, of: 'group', error: 'x', message: 'a\u2028b' }
  await serve(2, (response) => response.write(`event: failure\ndata: ${JSON.stringify(failure)}\n\n`))

  const stdin = { contents: program, resolveDir: process.cwd(), loader: 'ts' } as const
  const { outputFiles } = await build({ stdin, bundle: true, format: 'cjs', platform: 'node', write: false })
  const worker = new Worker(outputFiles[0]?.text ?? '', { eval: true, workerData: hung })
  t.teardown(() => worker.terminate())
  const events: unknown[] = []
  worker.on('message', (event) => events.push(event))
  t.strictSame(await until('the second node sends an event', () => events[0]), { kind: 'failure', data: failure })
})
