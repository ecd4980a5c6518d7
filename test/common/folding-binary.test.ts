/** Compares the committed WebAssembly module with its source, and rewrites it if UPDATE is 1. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import wabt from 'wabt'

const [source, target] = ['lib/common/crc32c-folding.wat', 'lib/common/crc32c-folding-binary.ts']
const { buffer } = (await wabt()).parseWat(source, readFileSync(source, 'utf8')).toBinary({})
const expected = `/** Generated from crc32c-folding.wat by \`npm run generate\`. Do not edit. */
export const foldingBase64 =
  '${Buffer.from(buffer).toString('base64')}'
`
if (process.env['UPDATE'] === '1') writeFileSync(target, expected)
t.equal(readFileSync(target, 'utf8'), expected)
