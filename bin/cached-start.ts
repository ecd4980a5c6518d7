#!/usr/bin/env node
/**
 * Becomes dist/bin/samsa.js: runs the program with the code that V8 compiled in an earlier run of the same command. The
 * compile cache of Node.js is missing in version 20, and a node that is killed never writes it.
 */
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cachedDataVersionTag } from 'node:v8'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

const program = join(__dirname, 'program.js')
/** Beside the code, so that only who may change the code can change what is kept of it. */
const folder = join(__dirname, '../compiled')
/** A command that still runs by then has started. */
const startMs = 2000
const checksumBytes = 4

/** V8 checks neither the bytes of a cache nor more of the source than its length. */
function readCache(path: string, sourceChecksum: number): Buffer | undefined {
  try {
    const stored = readFileSync(path)
    const code = stored.subarray(checksumBytes)
    return stored.readUInt32BE() === crc32(code, sourceChecksum) ? code : undefined
  } catch {
    return undefined
  }
}

function writeCache(path: string, sourceChecksum: number, script: Script): void {
  const temporary = `${path}.${process.pid}`
  try {
    mkdirSync(folder, { recursive: true })
    accessSync(folder, constants.W_OK)
    const code = script.createCachedData()
    const checksum = Buffer.alloc(checksumBytes)
    checksum.writeUInt32BE(crc32(code, sourceChecksum))
    try {
      writeFileSync(temporary, Buffer.concat([checksum, code]))
      renameSync(temporary, path)
    } finally {
      rmSync(temporary, { force: true })
    }
  } catch {
    // A full disk, or an installation of another user: the next start compiles again.
  }
}

function compile(command: string): Script {
  const source = readFileSync(program)
  const sourceChecksum = crc32(source)
  // It stands for the version of V8, its flags and the processor.
  const tag = cachedDataVersionTag()
  const path = join(folder, `${command}-${tag}`)
  const cachedData = readCache(path, sourceChecksum)
  const text = `(function (require, __filename, __dirname) {${source.toString()}\n})`
  const script = new Script(text, { filename: program, cachedData })
  let isDue = cachedData === undefined || script.cachedDataRejected === true
  const save = (): void => {
    if (isDue && cachedDataVersionTag() === tag) writeCache(path, sourceChecksum, script)
    isDue = false
  }
  if (isDue) setTimeout(save, startMs).unref()
  // Not for typos.
  process.once('exit', (code) => code === 0 && save())
  return script
}

const [command = ''] = process.argv.slice(2)
// Node.js maps stack traces only for what it loads itself.
if (process.sourceMapsEnabled) require(program)
else {
  const run = compile(/^[a-z]+$/.test(command) ? command : 'help').runInThisContext() as (...given: unknown[]) => void
  run(require, program, __dirname)
}
