/**
 * Runs in its own mount namespace on a small file system, with the arguments `<directory> <bytes|inodes> <first seed>
 * <seeds>`. For each seed, a process writes to a store while the disk is intermittently full. The process is then
 * killed or closes the store, and everything acknowledged must still exist. Prints a line for each seed.
 */
import { spawn } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { baseOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import type { MetadataEntry } from '../../../storage/types.ts'
import { openTestStore, partition, readAll, small } from '../stores.ts'

const [, , disk = '', resource = 'bytes', firstSeed = '1', seeds = '1'] = process.argv
const filler = join(disk, 'filler')

/** All acknowledged writes. */
interface Acknowledged {
  /** The acknowledged batches, keyed by log and offset. */
  readonly batches: Map<string, number>[]
  readonly entries: Map<number, string>
  readonly starts: number[]
  lines: number
}

/** Fills the file system completely. */
function fill(): void {
  mkdirSync(filler, { recursive: true })
  try {
    if (resource === 'inodes') for (let i = 0; ; i++) closeSync(openSync(join(filler, String(i)), 'w'))
    const file = openSync(join(filler, 'bytes'), 'w')
    try {
      for (let size = 1 << 20; size >= 1; size = size === 1 ? 0 : size >> 4) writeUntilFull(file, size)
    } finally {
      closeSync(file)
    }
  } catch (error) {
    if ((error as { code?: string }).code !== 'ENOSPC') throw error
  }
}

function writeUntilFull(file: number, size: number): void {
  const bytes = Buffer.alloc(size)
  try {
    while (writeSync(file, bytes) === size);
  } catch (error) {
    if ((error as { code?: string }).code !== 'ENOSPC') throw error
  }
}

const empty = (): void => rmSync(filler, { recursive: true, force: true })
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

function note(line: string, known: Acknowledged): void {
  const [what, first, second, third] = line.split(' ') as [string, string, string, string]
  known.lines++
  if (what === 'batch') known.batches[Number(first)]?.set(second, Number(third))
  else if (what === 'entry') known.entries.set(Number(first), second)
  else known.starts[Number(first)] = Number(second)
}

/** Runs one process until it ends. */
async function live(directory: string, random: Seeded, known: Acknowledged): Promise<void> {
  const writer = spawn(
    process.execPath,
    [join(import.meta.dirname, 'full-disk-writer.fixture.js'), directory, String(random.below(1e9))],
    { stdio: ['pipe', 'pipe', 'inherit'] },
  )
  const ended = new Promise<string>((resolve) => writer.on('close', (code, signal) => resolve(String(signal ?? code))))
  let ending: string | undefined
  void ended.then((how) => (ending = how))
  createInterface({ input: writer.stdout }).on('line', (line) => note(line, known))
  const writes = async (count: number): Promise<void> => {
    const from = known.lines
    await until('writes', () => known.lines >= from + count || ending !== undefined, 300_000)
  }
  // Wait for at least one write, because the store may need space to open.
  await writes(1 + random.below(300))
  for (let moments = 1 + random.below(6); moments > 0 && ending === undefined; moments--) {
    // Sometimes only background writes hit the full disk.
    if (random.below(2) === 0) writer.stdin.write('quiet\n')
    await pause(random.below(100))
    fill()
    await pause(random.below(40))
    empty()
    writer.stdin.write('go\n')
    await writes(random.below(200))
  }
  await writes(200)
  // Some processes end while the disk is full.
  if (random.below(4) === 0) fill()
  const isKilled = random.below(2) === 0
  if (isKilled) writer.kill('SIGKILL')
  else writer.stdin.end()
  const how = await ended
  empty()
  if (how !== (isKilled ? 'SIGKILL' : '0')) throw new Error(`the writer ended with ${how}`)
}

/** Returns the number of acknowledged writes that are missing or different. */
async function lost(directory: string, known: Acknowledged): Promise<number> {
  const store = await openTestStore(directory, small)
  let missing = 0
  for (const [n, batches] of known.batches.entries()) {
    const log = await store.logs.open(partition(n))
    if (log.logStartOffset > (known.starts[n] ?? 0)) missing++
    const found = new Map(
      (await readAll(log, log.logStartOffset, 1e6)).map((batch) => [String(baseOffset(batch)), storedCrc(batch)]),
    )
    for (const [offset, crc] of batches)
      if (Number(offset) >= log.logStartOffset && found.get(offset) !== crc) missing++
  }
  const { startOffset, endOffset } = store.metadata
  const entries: MetadataEntry[] = []
  for (let at = startOffset; at < endOffset; at = startOffset + entries.length)
    entries.push(...(await store.metadata.read(at, 1e9)))
  for (const [offset, text] of known.entries)
    if (Buffer.from(entries[offset - startOffset]?.bytes ?? []).toString() !== text) missing++
  await store.close()
  return missing
}

for (let seed = Number(firstSeed); seed < Number(firstSeed) + Number(seeds); seed++) {
  const random = seeded(seed)
  const directory = join(disk, `store-${seed}`)
  const known: Acknowledged = {
    batches: [0, 1, 2].map(() => new Map<string, number>()),
    entries: new Map(),
    starts: [],
    lines: 0,
  }
  let missing = 0
  for (let lives = 1 + random.below(3); lives > 0 && missing === 0; lives--) {
    await live(directory, random, known)
    missing = await lost(directory, known)
  }
  process.stdout.write(`seed ${seed}: ${known.lines} acknowledged, ${missing} lost\n`)
  if (existsSync(directory)) rmSync(directory, { recursive: true })
}
