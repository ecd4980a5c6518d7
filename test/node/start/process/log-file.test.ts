/** The log file of a background node is bounded, and a full disk does not stop the node. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, closeSync, createReadStream, openSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { LogFile } from '../../../../lib/node/start/process/log-file.ts'
import { createLogger } from '../../../../lib/node/start/process/logger.ts'
import { isWindows } from '../../../../lib/platform/system.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { noSmallDisk, withOwnMounts } from '../../../support/small-disk.ts'

t.test('rotates a log file at its size limit, even with other writers, and keeps one old file', async (t) => {
  const dir = await temporaryFolder()
  t.teardown(() => removeFolder(dir))
  const [path, olderPath] = [join(dir, 'a.log'), join(dir, 'a.log.1')]
  const fd = openSync(path, 'a')
  const log = new LogFile(fd, { path, olderPath, maxBytes: 1000 })
  const lines = Array.from({ length: 250 }, (_, at) => `line ${at}\n`)
  for (const line of lines) log.write(line)
  await log.flush()
  closeSync(fd)
  t.ok(statSync(path).size <= 1010 && statSync(olderPath).size <= 1010)
  appendFileSync(path, 'of a crash\n')
  const kept = readFileSync(olderPath, 'utf8') + readFileSync(path, 'utf8')
  t.ok(`${lines.join('')}of a crash\n`.endsWith(kept), 'the newest lines, without gaps or duplicates')
  t.ok(kept.length > 1000)
})

t.test(
  'log lines are dropped while the disk is full, and the number of dropped lines is logged later',
  { skip: noSmallDisk },
  async (t) => {
    const dir = await temporaryFolder()
    t.teardown(() => removeFolder(dir))
    const script = 'mount -t tmpfs -o size=400k none . && cd "$PWD" && "$0" "$1"'
    const [command, ...words] = withOwnMounts
    const said = execFileSync(
      command,
      [...words, script, process.execPath, resolve('dist-test/node/start/process/log-file.fixture.js')],
      { cwd: dir, encoding: 'utf8' },
    )
    const end = said.trimEnd().split('\n').slice(-2)
    t.equal(end[1], 'there is room')
    const lines = 800 - said.split('\n').filter((line) => line === 'x'.repeat(99)).length
    assertMatch(t, JSON.parse(end[0] ?? ''), { level: 40, lines, msg: 'log lines could not be written' })
  },
)

t.test(
  'a stalled file blocks no caller, and the lines that exceed the queue are counted',
  { skip: isWindows && 'Windows has no mkfifo' },
  async (t) => {
    const dir = await temporaryFolder()
    t.teardown(() => removeFolder(dir))
    // A full pipe blocks its writer as a stalled disk does, until this thread reads from it.
    const path = join(dir, 'pipe')
    execFileSync('mkfifo', [path])
    const fd = openSync(path, 'r+')
    const reader = createReadStream('', { fd: openSync(path, 'r') })
    const log = new LogFile(fd)
    for (let at = 0; at < 200; at++) {
      log.write(`${JSON.stringify({ at, text: 'x'.repeat(100_000) })}\n`)
      await setImmediate()
    }
    const [read] = await Promise.all([text(reader), log.flush().then(() => closeSync(fd))])
    const entries = read
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    const kept = entries.flatMap(({ at }) => at ?? [])
    t.strictSame(kept, [...kept.keys()])
    t.strictSame(
      entries.flatMap(({ lines }) => lines ?? []),
      [200 - kept.length],
    )
  },
)

t.test('the waiting lines are written once if the process exits', async (t) => {
  const dir = await temporaryFolder()
  t.teardown(() => removeFolder(dir))
  const path = join(dir, 'a.log')
  const fd = openSync(path, 'a')
  const log = new LogFile(fd)
  log.write('the cause\n')
  log.flushBeforeExit()
  appendFileSync(path, 'the exit\n')
  await log.flush()
  closeSync(fd)
  t.equal(readFileSync(path, 'utf8'), 'the cause\nthe exit\n')
})

t.test('repeated messages do not crowd out other log lines', async (t) => {
  const written: string[] = []
  const logger = await createLogger({
    level: 'info',
    pretty: false,
    destination: { write: (line) => written.push(line) },
  })
  for (let at = 0; at < 1000; at++) logger.child({ at }).warn({}, 'no space left')
  logger.warn({}, 'something else')
  for (let at = 0; at < 1000; at++) logger.info({ at }, 'became leader')
  const count = (text: string) => written.filter((line) => line.includes(text)).length
  t.strictSame([count('no space left'), count('something else'), count('became leader')], [100, 1, 100])
})
