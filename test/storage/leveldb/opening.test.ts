/** Tests startups after a read error, and after a power loss during the first startup. */
import fs from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertRejects } from '../../support/assertions.ts'
import { systemError } from '../call-trace.ts'
import { replaceBuiltins } from '../disk/builtins.ts'
import { appendOne, openTestStore, partition, readAll, temporaryDirectory } from '../stores.ts'

t.test('a startup that cannot read the log of the index changes no file', async (t) => {
  const directory = temporaryDirectory()
  const first = await openTestStore(directory)
  await appendOne(await first.logs.open(partition(1)))
  await first.close()
  const index = join(directory, 'index')
  const files = () => fs.readdirSync(index).map((name) => [name, fs.readFileSync(join(index, name), 'hex')])
  const before = files()
  let isBroken = true
  replaceBuiltins(t, fs.promises, ({ readFile }) => ({
    readFile: (path, options) =>
      isBroken && String(path).endsWith('.log') ? Promise.reject(systemError('EIO')) : readFile(path, options),
  }))
  await assertRejects(t, openTestStore(directory), { kind: 'io' })
  t.strictSame(files(), before)
  isBroken = false
  const store = await openTestStore(directory)
  t.equal((await readAll(await store.logs.open(partition(1)))).length, 1)
  await store.close()
})

t.test('an index with an empty manifest is created again, unless it has data', async (t) => {
  const directory = temporaryDirectory()
  const write = (name: string, text: string) => fs.writeFileSync(join(directory, 'index', name), text)
  fs.mkdirSync(join(directory, 'index'))
  write('CURRENT', 'MANIFEST-000001\n')
  write('MANIFEST-000001', '')
  write('000003.log', 'data')
  await assertRejects(t, openTestStore(directory), { kind: 'corrupt' })
  write('000003.log', '')
  const store = await openTestStore(directory)
  t.equal(store.keptLogs, true)
  await store.close()
})
