/** Corrupts the data of a node, as a failing disk does. */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'

/** Changes one byte of a record in a segment file. Returns false if no segment file has the record yet. */
export function damageSegment(dataDir: string, text: string): boolean {
  const folder = join(dataDir, 'segments')
  for (const name of readdirSync(folder, { recursive: true }).filter((file) => file.endsWith('.log'))) {
    const position = readFileSync(join(folder, name)).indexOf(text)
    if (position < 0) continue
    const descriptor = openSync(join(folder, name), 'r+')
    writeSync(descriptor, '#', position)
    closeSync(descriptor)
    return true
  }
  return false
}

/** Zeroes 4 KB from the header of a record's batch, in every file that has the record. Returns false if none has. */
export function zeroBlock(dataDir: string, text: string): boolean {
  let isFound = false
  for (const name of readdirSync(dataDir, { recursive: true }).filter((file) =>
    /^(journal|segments).+\.(journal|log)$/.test(file),
  )) {
    const bytes = readFileSync(join(dataDir, name))
    const descriptor = openSync(join(dataDir, name), 'r+')
    for (let position = bytes.indexOf(text); position >= 0; position = bytes.indexOf(text, position + 1)) {
      writeSync(descriptor, Buffer.alloc(4096), 0, 4096, position - 70)
      isFound = true
    }
    closeSync(descriptor)
  }
  return isFound
}
