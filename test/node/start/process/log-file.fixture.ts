/**
 * Writes a log file to the current directory on a small file system: before, while and after the file system is full.
 */
import { openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { LogFile } from '../../../../lib/node/start/process/log-file.ts'

const log = new LogFile(openSync('a.log', 'a'), { path: 'a.log', olderPath: 'a.log.1', maxBytes: 50_000 })
const write = () => {
  for (let at = 0; at < 400; at++) log.write(`${'x'.repeat(99)}\n`)
  return log.flush()
}
await write()
try {
  for (;;) writeFileSync('filler', Buffer.alloc(4096), { flag: 'a' })
} catch {
  // The disk is full now.
}
await write()
rmSync('filler')
log.write('there is room\n')
await log.flush()
process.stdout.write(readFileSync('a.log', 'utf8'))
