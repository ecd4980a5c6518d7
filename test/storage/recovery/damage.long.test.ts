/**
 * Flipped bits and lost files: a damaged store returns correct data or an error, and never a log that is silently
 * shorter.
 */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { openLevel } from '../../../storage/leveldb/database.ts'
import { assertRejects } from '../../support/assertions.ts'
import { runChild, startChild } from '../../support/children.ts'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { type Content, fill, identity } from '../content.ts'
import { smallSizes } from '../leveldb/databases.ts'
import { inspect } from './damaged-store.ts'
import { openTestStore, temporaryDirectory } from '../stores.ts'

const seed = chooseSeed()
const flips = rounds(120)
// The timeout is long, because every bit flip copies and opens a store.

/**
 * Flips one bit at a time in copies of a store. This runs in a separate process, because LevelDB aborts on out-of-order
 * keys.
 */
async function flipEverywhere(
  t: Test,
  image: string,
  contentSeed: number,
  flipSeed: number,
  count: number,
): Promise<void> {
  const outcomes: Record<string, number> = { whole: 0, reported: 0, refused: 0, aborted: 0 }
  for (let next = 0; next < count;) {
    const fixture = resolve('dist-test/storage/recovery/flips.fixture.js')
    const child = await runChild(process.execPath, [
      fixture,
      image,
      String(contentSeed),
      String(flipSeed),
      String(next),
      String(count),
    ])
    const lines = child.stdout.split('\n').slice(0, -1)
    for (const line of lines) {
      if (outcomes[line] === undefined) t.fail(line)
      else outcomes[line]++
    }
    next += lines.length
    if (next === count) break
    const asserted = child.signal === 'SIGABRT' && child.stderr.includes('leveldb')
    if (!asserted) return void t.fail(`flip ${next} ended the process: ${JSON.stringify(child)}`)
    outcomes['aborted'] = (outcomes['aborted'] as number) + 1
    next++
  }
  t.comment(`${count} flips: ${JSON.stringify(outcomes)}`)
  t.ok((outcomes['reported'] as number) > 0 && (outcomes['refused'] as number) > 0, 'damage was found')
}

async function checkUndamaged(t: Test, directory: string, content: Content): Promise<void> {
  const copy = temporaryDirectory()
  cpSync(directory, copy, { recursive: true })
  t.equal(await inspect(copy, content), 'whole', 'undamaged')
}

t.test('a flipped bit in a closed store is either harmless or reported', async (t) => {
  const directory = temporaryDirectory()
  const { content, store } = await fill(directory, seed)
  await store.close()
  await checkUndamaged(t, directory, content)
  await flipEverywhere(t, directory, seed, seed, flips)
})

t.test('a flipped bit in a killed store is either harmless or reported', async (t) => {
  const directory = temporaryDirectory()
  const twin = await fill(undefined, seed + 1)
  await twin.store.close()
  const child = await startChild(process.execPath, [
    resolve('dist-test/storage/recovery/filler.fixture.js'),
    directory,
    String(seed + 1),
  ])
  await until('the store is filled', () => child.stdout() !== '' || child.ending() !== undefined)
  child.process.kill('SIGKILL')
  await child.ended
  t.equal(child.stderr(), '')
  await checkUndamaged(t, directory, twin.content)
  await flipEverywhere(t, directory, seed + 1, seed, Math.ceil(flips / 3))
})

/** Returns the obsolete tables, which LevelDB deletes when it opens. */
async function obsoleteTables(directory: string): Promise<ReadonlySet<string>> {
  const copy = temporaryDirectory()
  cpSync(directory, copy, { recursive: true })
  const sizes = { ...smallSizes }
  const obsolete = new Set<string>()
  const before = readdirSync(join(copy, 'index')).filter((name) => name.endsWith('.ldb'))
  await (await openLevel(join(copy, 'index'), false, sizes)).close()
  const after = new Set(readdirSync(join(copy, 'index')))
  for (const name of before) if (!after.has(name)) obsolete.add(join('index', name))
  return obsolete
}

t.test('a missing or truncated file is reported', async (t) => {
  const directory = temporaryDirectory()
  const { content, store } = await fill(directory, seed + 2)
  await store.close()
  const files = ['journal', 'segments', 'index'].flatMap((folder) =>
    readdirSync(join(directory, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  )
  const obsolete = await obsoleteTables(directory)
  const openFiles = (): number => (process.platform === 'linux' ? readdirSync('/proc/self/fd').length : 0)
  const openBefore = openFiles()
  for (const name of files.filter((one) => !obsolete.has(one) && /\.(ldb|log|journal)$|MANIFEST|CURRENT/.test(one))) {
    for (const how of ['removed', 'cut'] as const) {
      const copy = `${directory}-copy`
      cpSync(directory, copy, { recursive: true })
      const path = join(copy, name)
      const size = readFileSync(path).length
      if (how === 'removed') rmSync(path)
      else truncateSync(path, Math.floor(size / 2))
      const outcome = await inspect(copy, content).catch((error: unknown) => String((error as Error).stack))
      // The last journal file may contain only markers that the index already includes.
      const isNeeded = size > (name.endsWith('.journal') ? 1000 : 0)
      t.ok(['reported', 'refused'].includes(outcome) || !isNeeded, `${name} ${how}: ${outcome}`)
      rmSync(copy, { recursive: true })
    }
  }
  await until('a rejected store leaves no file open', () => openFiles() <= openBefore)
})

t.test('opening an invalid data directory fails with an explanation', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory)
  await assertRejects(t, openTestStore(directory), { kind: 'locked', message: /another process is using it/ })
  await store.close()
  await assertRejects(t, store.saveIdentity(identity), { message: /closed/ })

  const foreign = temporaryDirectory()
  writeFileSync(join(foreign, 'meta.properties'), 'version=1\n')
  await assertRejects(t, openTestStore(foreign), { kind: 'format', message: /meta\.properties.*empty data directory/ })

  writeFileSync(join(directory, 'samsa-format'), '5\n')
  await assertRejects(t, openTestStore(directory), {
    kind: 'format',
    message: /store format "5"; this version reads formats up to 4/,
  })
  writeFileSync(join(directory, 'samsa-format'), '2\n')
  await openTestStore(directory).then((one) => one.close())
  t.equal(
    readFileSync(join(directory, 'samsa-format'), 'utf8'),
    '4\n',
    'older versions cannot read what is written from now on',
  )

  writeFileSync(join(directory, 'samsa-format'), '')
  await openTestStore(directory).then((one) => one.close())
  t.equal(readFileSync(join(directory, 'samsa-format'), 'utf8'), '4\n', 'a power loss could empty it')

  rmSync(join(directory, 'index'), { recursive: true })
  await assertRejects(t, openTestStore(directory), { message: /damaged/ })

  const other = temporaryDirectory()
  await openTestStore(other).then((one) => one.close())
  renameSync(join(other, 'index', 'CURRENT'), join(other, 'index', 'CURRENT.gone'))
  await assertRejects(t, openTestStore(other), { kind: 'corrupt', message: /Nothing was changed/ })
})
