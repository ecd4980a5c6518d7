/** The size of the thread pool must be set before its first use, which any new disk call at startup could break. */
import { readdirSync } from 'node:fs'
import t from 'tap'
import { removeFolder, startNodeProcess } from '../../../support/node-process.ts'

async function countThreads(env: Record<string, string>): Promise<number> {
  const node = await startNodeProcess({ env })
  const { length } = readdirSync(`/proc/${node.pid}/task`)
  await node.kill()
  await removeFolder(node.dataDir)
  return length
}

const skip = process.platform !== 'linux' && 'only Linux lists threads in /proc'

t.test('a node has eight I/O threads, unless UV_THREADPOOL_SIZE is set', { skip }, async (t) => {
  t.equal((await countThreads({})) - (await countThreads({ UV_THREADPOOL_SIZE: '2' })), 6)
})
