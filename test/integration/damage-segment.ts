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
