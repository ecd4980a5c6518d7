#!/usr/bin/env node
/**
 * Becomes dist/bin/samsa.js: runs the program with the code that V8 compiled in earlier runs. The compile cache of
 * Node.js is missing in version 20, and a node that is killed never writes it.
 */
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { cachedDataVersionTag } from 'node:v8'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

/** Beside the code, so that only who may change the code can change what is kept of it. */
const folder = join(__dirname, '../compiled')
/** A command that still runs by then has started. */
const startMs = 2000
const checksumBytes = 4
/** It stands for the version of V8, its flags and the processor. */
const tag = cachedDataVersionTag()

/** A part of the program that was compiled in this process. */
interface Compiled {
  readonly cache: string
  readonly sourceChecksum: number
  readonly script: Script
}

const unsaved: Compiled[] = []
const loaded = new Map<string, object>()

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

function writeCache({ cache, sourceChecksum, script }: Compiled): void {
  const code = script.createCachedData()
  const checksum = Buffer.alloc(checksumBytes)
  checksum.writeUInt32BE(crc32(code, sourceChecksum))
  const temporary = `${cache}.${process.pid}`
  try {
    writeFileSync(temporary, Buffer.concat([checksum, code]))
    renameSync(temporary, cache)
  } finally {
    rmSync(temporary, { force: true })
  }
}

/** After the run, so that the functions which it has called are in the cache. */
function save(): void {
  // With other flags, the next start would reject the code.
  if (unsaved.length === 0 || cachedDataVersionTag() !== tag) return
  try {
    mkdirSync(folder, { recursive: true })
    accessSync(folder, constants.W_OK)
    for (const each of unsaved) writeCache(each)
  } catch {
    // A full disk, or an installation of another user: the next start compiles again.
  }
  unsaved.length = 0
}

function compile(path: string): Script {
  const source = readFileSync(path)
  const sourceChecksum = crc32(source)
  const cache = join(folder, `${basename(path, '.js')}-${tag}`)
  const cachedData = readCache(cache, sourceChecksum)
  // As bytes: a second string of that size would stay until the whole heap is collected.
  const text = Buffer.concat([Buffer.from('(function (module, require, __filename) {'), source, Buffer.from('\n})')])
  const script = new Script(text.toString(), { filename: path, cachedData })
  if (cachedData === undefined || script.cachedDataRejected === true) unsaved.push({ cache, sourceChecksum, script })
  return script
}

/** `require` for the parts of the program, which all lie in this folder and have no cycles. */
function load(name: string): unknown {
  if (!name.startsWith('./')) return require(name)
  if (!loaded.has(name)) {
    const path = join(__dirname, name)
    const module = { exports: {} }
    const run = compile(path).runInThisContext() as (...given: unknown[]) => void
    run(module, load, path)
    // Values in place of esbuild's getters, which every call across parts would pay for. Lint keeps exports constant.
    loaded.set(name, { __esModule: true, ...module.exports })
  }
  return loaded.get(name)
}

setTimeout(save, startMs).unref()
process.once('exit', save)
// Node.js maps stack traces only for what it loads itself.
const start = process.sourceMapsEnabled ? require : load
start('./program.js')
