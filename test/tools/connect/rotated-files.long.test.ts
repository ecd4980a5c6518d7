/**
 * Checks that every line arrives exactly once while logs are rotated in all the usual ways and the source is stopped at
 * random times.
 */
import { appendFile, copyFile, mkdir, readdir, rename, symlink, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { fileSource } from '../../../lib/tools/connect/connectors/files/source.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import type { SourceCoordinates } from '../../../lib/tools/connect/types.ts'
import { runChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

/** A clock with shortened timers, so that the source polls quickly. */
const clock = { ...systemClock, after: (ms: number, callback: () => void) => systemClock.after(ms / 50, callback) }

/** Runs a file source until `stop`. The next `start` resumes from the last offset. */
class Reader {
  readonly lines: string[] = []
  readonly #path: string
  #offset: SourceCoordinates | undefined
  #ending = new AbortController()
  #reading: Promise<void> = Promise.resolve()

  constructor(path: string) {
    this.#path = path
  }

  async start(): Promise<void> {
    const texts = new Map([
      ['file', this.#path],
      ['topic', 'log'],
    ])
    const source = await fileSource.open({
      ...{ name: 'log', task: 0, texts, clock, logger: silentLogger },
      config: settingValues(fileSource.settings, texts),
      report: () => undefined,
      offset: () => this.#offset,
      reject: (error) => Promise.reject(error),
    })
    this.#ending = new AbortController()
    this.#reading = (async () => {
      for await (const records of source.read(this.#ending.signal)) {
        this.lines.push(...records.flatMap((record) => ('value' in record ? (record.value.data as string) : [])))
        this.#offset = records.at(-1)?.position.offset ?? this.#offset
      }
      await source.close?.()
    })()
  }

  async stop(): Promise<void> {
    this.#ending.abort()
    await this.#reading
  }
}

const { below, pick } = seeded(chooseSeed())

for (let run = 0; run < 3; run++)
  t.test(`reads every line once across random rotations and restarts, run ${run}`, async (t) => {
    const own = join(folder, String(run))
    await mkdir(own)
    const path = join(own, 'app.log')
    // The first run reads through a symbolic link, as with Kubernetes container logs.
    const link = join(folder, `link ${run}.log`)
    await symlink(path, link)
    const written: string[] = []
    const done: string[] = []
    const lines = (count: number): string =>
      Array.from({ length: count }, () => {
        written.push(`${written.length} ${'x'.repeat(300)}`)
        return `${written.at(-1)}\n`
      }).join('')
    /** Waits briefly, because files with the same modification time cannot be ordered. */
    const laterMoment = () => new Promise((resolve) => setTimeout(resolve, 10))
    const shift = async (): Promise<void> => {
      await laterMoment()
      for (const name of (await readdir(own)).sort((a, b) => b.localeCompare(a, 'en', { numeric: true })))
        if (name !== 'app.log') await rename(join(own, name), `${path}.${Number(name.slice(8)) + 1}`)
    }
    /**
     * Lets the source read from the file first, because it cannot tell a file that it has never read from that file's
     * successor.
     */
    const beSeen = async (): Promise<void> => {
      if (!isRunning) return
      await appendFile(path, lines(1))
      await steps['readAll']?.()
      await appendFile(path, lines(below(20)))
    }
    let isRunning = true
    const steps: Record<string, () => Promise<unknown>> = {
      append: () => appendFile(path, lines(1 + below(20))),
      async half() {
        const text = lines(1)
        await appendFile(path, text.slice(0, 5))
        await new Promise((resolve) => setTimeout(resolve, below(10)))
        await appendFile(path, text.slice(5))
      },
      async rename() {
        await shift()
        await rename(path, `${path}.1`)
        if (below(2) === 0) await writeFile(path, '')
        await appendFile(`${path}.1`, lines(below(4)))
        await laterMoment()
        await appendFile(path, lines(1 + below(4)))
      },
      async copyAndTruncate() {
        await beSeen()
        await shift()
        await copyFile(path, `${path}.1`)
        await laterMoment()
        await truncate(path)
        await appendFile(path, lines(1 + below(40)))
      },
      /** Replaces the file with a copy, as editors and rsync do, or with a new file. The old file is deleted. */
      async replace() {
        await beSeen()
        if (below(2) === 0) await copyFile(path, `${path}~`)
        await appendFile(`${path}~`, lines(1 + below(40)))
        await rename(`${path}~`, path)
        if (isRunning) await steps['readAll']?.()
      },
      async restart() {
        const isSeen = below(2) === 0
        if (isSeen) await steps['readAll']?.()
        await reader.stop()
        isRunning = false
        const isReplaced = isSeen && below(2) === 0
        const kinds = ['rename', 'append', isSeen && !isReplaced ? 'copyAndTruncate' : 'half']
        const away = [...(isReplaced ? ['replace'] : []), ...Array.from({ length: below(4) }, () => pick(kinds))]
        done.push(`(${away.join(' ')})`)
        for (const name of away) await steps[name]?.()
        await reader.start()
        isRunning = true
      },
      readAll: () => until('all lines are read', () => reader.lines.length >= written.length),
    }
    const reader = new Reader(run === 0 ? link : path)
    await writeFile(path, lines(1))
    await reader.start()
    await steps['readAll']?.()
    try {
      for (let step = 0; step < 25; step++) {
        const name = pick(Object.keys(steps))
        done.push(`${name} ${written.length}`)
        await steps[name]?.()
      }
      await steps['readAll']?.()
    } catch (error) {
      t.fail(String(error))
    }
    await reader.stop()
    const numbers = reader.lines.map((line) => Number.parseInt(line)).sort((a, b) => a - b)
    t.strictSame(numbers, [...written.keys()], done.join())
  })

t.test('reads logs that were rotated and compressed while the source was stopped', async (t) => {
  const own = join(folder, 'compressed')
  await mkdir(own)
  const path = join(own, 'app.log')
  const lines = Array.from({ length: 6 }, (_, index) => `${index} ${'x'.repeat(300)}`)
  const append = (index: number) => appendFile(path, `${lines[index]}\n`)
  const reader = new Reader(path)
  await append(0)
  await reader.start()
  await until('the first line is read', () => reader.lines.length === 1)
  await reader.stop()
  await append(1)
  for (const index of [2, 3, 4]) {
    await new Promise((resolve) => setTimeout(resolve, 10))
    await rename(`${path}.2.gz`, `${path}.3.gz`).catch(() => undefined)
    if (index > 2) {
      await rename(`${path}.1`, `${path}.2`)
      await runChild('gzip', [`${path}.2`])
    }
    await rename(path, `${path}.1`)
    await append(index)
  }
  await reader.start()
  await until('all lines are read', () => reader.lines.length >= 5)
  await append(5)
  await until('the last line is read', () => reader.lines.length >= 6)
  await reader.stop()
  t.strictSame(reader.lines, lines)
})

t.test('resumes in a file that an editor or rsync has replaced with a copy', async (t) => {
  const path = join(folder, 'replaced.log')
  const [old, added] = ['old '.repeat(100), 'added']
  const reader = new Reader(path)
  await writeFile(path, `${old}\n`)
  await reader.start()
  await until('the old line is read', () => reader.lines.length === 1)
  await writeFile(`${path}.new`, `${old}\n${added}\n`)
  await rename(`${path}.new`, path)
  await until('the new line is read', () => reader.lines.length > 1)
  await reader.stop()
  t.strictSame(reader.lines, [old, added])
})
