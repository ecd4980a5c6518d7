import t from 'tap'
import { sendRepeatably } from '../../lib/client/schemas/retried-deletions.ts'
import { avro, MemoryRegistry, optional } from '../node/registry/support.ts'

async function withThreeVersions() {
  const registry = new MemoryRegistry()
  for (const name of 'abc') await registry.register('s', avro(optional(name)))
  return registry
}

t.test('a deletion that is executed twice has the response and the effect of one', async (t) => {
  const [once, twice] = [await withThreeVersions(), await withThreeVersions()]
  const sendTwice = async ({ method, path }) => {
    await twice.text(`${method} ${path}`)
    const body = await twice.text(`${method} ${path}`)
    return { status: Number(String(JSON.parse(body).error_code ?? 200).slice(0, 3)), body, attempts: 2 }
  }
  const targets = [
    '?permanent=true',
    '/versions/latest',
    '/versions/3',
    '/versions/latest?permanent=true',
    '/versions/1',
    '/versions/9',
    '',
    '',
    '/versions/1?permanent=true',
    '?permanent=true',
    '?permanent=true',
  ]
  for (const path of targets.map((target) => `/subjects/s${target}`)) {
    t.equal((await sendRepeatably({ method: 'DELETE', path }, sendTwice)).body, await once.text(`DELETE ${path}`), path)
    t.strictSame(twice.log, once.log)
  }
})
