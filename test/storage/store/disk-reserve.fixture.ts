/** Exhausts the inodes of the small file system `<directory>`, and then tries to reserve space there. */
import { strictEqual, throws } from 'node:assert'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { DiskReserve } from '../../../storage/disk/disk-reserve.ts'

const [, , disk = ''] = process.argv
throws(
  () => {
    for (let i = 0; ; i++) closeSync(openSync(join(disk, String(i)), 'w'))
  },
  { code: 'ENOSPC' },
)
strictEqual(await new DiskReserve(disk, 1 << 16).hold(0), false)
