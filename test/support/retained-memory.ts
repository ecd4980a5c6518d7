/** Measures the memory that a node can still reach. Unlike its resident size, that does not depend on GC timing. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from './waiting.ts'

const prefix = join(tmpdir(), 'samsa-test-retained-')
const reporter = `
  import fs from 'node:fs'
  import { isMainThread } from 'node:worker_threads'
  const path = ${JSON.stringify(prefix)} + process.pid
  if (isMainThread) setInterval(() => {
    if (!fs.existsSync(path)) return
    gc(), gc()
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    fs.writeFileSync(path, String(heapUsed + arrayBuffers))
    fs.renameSync(path, path + '.result')
  }, 100).unref()`

/** The arguments to Node.js that `retainedMegabytes` needs. */
export const retainedMemoryArgs = ['--expose-gc', '--import', `data:text/javascript,${encodeURIComponent(reporter)}`]

/** Returns the heap and the buffers of a process after a full collection, in MiB. */
export async function retainedMegabytes(pid: number): Promise<number> {
  const result = `${prefix}${pid}.result`
  writeFileSync(`${prefix}${pid}`, '')
  await until(`process ${pid} reports its memory`, () => existsSync(result))
  const bytes = Number(readFileSync(result, 'utf8'))
  rmSync(result)
  return bytes / 2 ** 20
}
