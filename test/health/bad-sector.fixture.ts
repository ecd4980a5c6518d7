/** Preloaded into a node, whose disk cannot read the word "unreadable" while the file $BAD_SECTOR exists. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const { readv } = fs
Object.assign(fs, {
  readv: (descriptor: number, parts: Buffer[], position: number, done: (error: Error | null, count: number) => void) =>
    readv(descriptor, parts, position, (error, count) => {
      const isBad = fs.existsSync(process.env['BAD_SECTOR'] ?? '') && Buffer.concat(parts, count).includes('unreadable')
      done(isBad ? Object.assign(new Error('i/o error'), { code: 'EIO' }) : error, count)
    }),
})
syncBuiltinESMExports()
