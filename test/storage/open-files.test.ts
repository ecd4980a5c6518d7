/** A journal with many files uses a bounded number of file descriptors. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import t from 'tap'
import { DiskFolder } from '../../storage/disk/disk-folder.ts'
import { temporaryDirectory } from './stores.ts'

t.test('a folder keeps at most 64 files open, and reopens a closed file without losing its content', (t) => {
  const [opens, closes] = [t.capture(fs, 'openSync', fs.openSync), t.capture(fs, 'close', fs.close)]
  syncBuiltinESMExports()
  const directory = temporaryDirectory()
  const folder = new DiskFolder(directory)
  t.teardown(() => folder.close())
  const files = Array.from({ length: 100 }, (_, i) => folder.create(String(i)))
  t.equal(opens().length - closes().length, 64)

  fs.writeFileSync(`${directory}/0`, 'kept')
  const content = Buffer.alloc(4)
  files[0]?.readSync(content, 0)
  t.equal(content.toString(), 'kept')
  t.end()
})
