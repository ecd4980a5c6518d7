/** The log file of a background node is bounded, and a full disk does not stop the node. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, closeSync, openSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { LogFile } from '../../../../lib/node/start/process/log-file.ts'
import { createLogger } from '../../../../lib/node/start/process/logger.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { noSmallDisk, withOwnMounts } from '../../../support/small-disk.ts'

t.test('rotates a log file at its size limit, even with other writers, and keeps one old file', async (t) => {
  const dir = await temporaryFolder()
  t.teardown(() => removeFolder(dir))
  const [path, olderPath] = [join(dir, 'a.log'), join(dir, 'a.log.1')]
  const fd = openSync(path, 'a')
  const log = new LogFile({ fd, path, olderPath, maxBytes: 1000 })
  const lines = Array.from({ length: 250 }, (_, at) => `line ${at}\n`)
  for (const line of lines) log.write(line)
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
    assertMatch(t, JSON.parse(end[0] ?? ''), { level: 40, lines: Number, msg: 'log lines could not be written' })
  },
)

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
