/** Tests the detection of exiting node processes on Linux. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { configPath } from '../../../lib/tools/local-cluster/cluster-files.ts'
import { findProcess, waitForExit, waitForKilledNodes } from '../../../lib/tools/local-cluster/processes.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

t.test(
  'a killed node is immediately reported as not running, and its exit can be awaited',
  { skip: process.platform !== 'linux' && 'only Linux has /proc' },
  async (t) => {
    const dir = await temporaryFolder()
    t.teardown(() => removeFolder(dir))
    const config = configPath(dir, 1)
    await mkdir(join(config, '..'), { recursive: true })
    await writeFile(config, '')
    // Allocate memory, which takes the kernel a while to free.
    const program = 'const used = Buffer.alloc(2e8, 1); setInterval(() => used[0], 1000); console.log(1)'
    const node = spawn(process.execPath, ['-e', program, '--', '--config', config], {
      cwd: dir,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await once(node.stdout, 'data')
    const place = { dir, id: 1, pid: node.pid ?? 0 }
    assertMatch(t, await findProcess(place), { pid: place.pid, paused: false })
    t.notOk(await waitForExit(place, 0))
    process.kill(place.pid, 'SIGKILL')
    t.equal(await findProcess(place), undefined)
    await waitForKilledNodes([place])
    t.ok(await waitForExit(place, 0))
  },
)
