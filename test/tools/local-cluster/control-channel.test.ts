/** Tests the control channel against a real process. */
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { dirname, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { registerSocket, socketAddress, socketNames, unregisterSocket } from '../../../lib/platform/private-sockets.ts'
import { askNode, listChannels } from '../../../lib/tools/local-cluster/control-channel.ts'
import { folderKeyAt } from '../../../lib/tools/local-cluster/folder-identity.ts'
import { assertMatch } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

async function startNode(t: Test) {
  const dir = await realpath(await temporaryFolder())
  const fixture = resolve('dist-test/tools/local-cluster/control-channel.fixture.js')
  const child = await startChild(process.execPath, [fixture], { cwd: dir })
  t.teardown(async () => {
    child.process.kill('SIGKILL')
    await child.ended
    await removeFolder(dir)
  })
  await until('the channel is open', () => child.stdout() === 'open\n')
  const channel = { pid: child.pid, id: 7, folderKey: (await folderKeyAt(dir)) ?? '' }
  const statusWith = (paused: boolean) =>
    until(`paused is ${paused}`, async () => {
      const status = await askNode(channel, 'identify')
      return status?.paused === paused ? status : undefined
    })
  return { dir, child, channel, statusWith }
}

t.test('a node can be identified, paused repeatedly, and stopped', async (t) => {
  const { dir, child, channel, statusWith } = await startNode(t)
  assertMatch(t, await statusWith(false), { dir, residentBytes: Number })
  t.equal(await askNode({ ...channel, id: 8 }, 'identify'), undefined, 'the process is not another node')
  t.equal(await askNode({ ...channel, folderKey: '1_1' }, 'identify'), undefined, 'nor part of another cluster')
  for (const word of ['first', 'second']) {
    await askNode(channel, 'pause')
    await statusWith(true)
    child.process.stdin?.write(`${word}\n`)
    await delay(200)
    t.notOk(child.stdout().includes(word), 'a paused node does not run')
    await askNode(channel, 'resume')
    await statusWith(false)
    await until('the node continues', () => child.stdout().includes(`echo ${word}`))
  }
  await askNode(channel, 'stop')
  t.strictSame(await child.ended, { code: 42, signal: null })
})

t.test('the channel is private, survives an oversized request, and is not listed after a kill', async (t) => {
  const { child, channel, statusWith } = await startNode(t)
  const address = socketAddress(`${channel.pid}-7-${channel.folderKey}`) ?? ''
  if (process.platform !== 'win32') t.equal(statSync(dirname(address)).mode & 0o777, 0o700)
  const socket = connect(address).on('error', () => undefined)
  socket.write('x'.repeat(100))
  await once(socket.resume(), 'close')
  await statusWith(false)
  const listed = () => listChannels().filter(({ pid }) => pid === channel.pid)
  t.strictSame(listed(), [channel])
  child.process.kill('SIGKILL')
  await child.ended
  t.equal(await askNode(channel, 'identify'), undefined)
  t.strictSame(listed(), [])
})

t.test('the socket of an invisible process is removed only if nothing listens on it', async (t) => {
  const { child, channel } = await startNode(t)
  child.process.kill('SIGKILL')
  await child.ended
  const [abandoned, foreign] = [7, 8].map((id) => `${channel.pid}-${id}-${channel.folderKey}`)
  const server = createServer().listen(registerSocket(foreign))
  t.teardown(() => (server.close(), unregisterSocket(foreign)))
  await once(server, 'listening')
  await until('the abandoned socket is removed', () => (listChannels(), !socketNames().includes(abandoned)))
  t.ok(socketNames().includes(foreign))
})
