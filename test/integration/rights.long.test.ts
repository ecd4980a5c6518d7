/**
 * Tests directories and files that a node is not permitted to use. The error message gives the path, its owner and the
 * remedy, and never reports corruption.
 */
import { chmod, chown, copyFile, mkdir, readdir, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { assertExcludes, assertMatch } from '../support/assertions.ts'
import { runChild } from '../support/children.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { nodeArguments, program, removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'

/** Root bypasses permissions, so under root the nodes run as another user. */
const isRoot = process.getuid?.() === 0
const uid = isRoot ? 65_534 : (process.getuid?.() ?? 0)

function samsaAsUser(args: readonly string[]): ReturnType<typeof runChild> {
  const user = isRoot ? { uid, gid: uid } : {}
  // tap adds options to NODE_OPTIONS that make the node write to a folder which this user may not use.
  return runChild('env', ['-u', 'NODE_OPTIONS', process.execPath, program, ...args], {
    ...user,
    cwd: resolve('.'),
    timeout: 30_000,
    env: { ...process.env, NO_COLOR: '1' },
  })
}

async function refusal(t: Test, dataDir: string, more: readonly string[] = []): Promise<string> {
  const { code, stderr } = await samsaAsUser([...nodeArguments(dataDir, await freePort()), ...more])
  t.equal(code, 1, stderr)
  assertExcludes(t, stderr, /damaged|a bug|EACCES/)
  return stderr
}

/** Removes the user's permissions. They are restored at the end of the test, so that the folder can be deleted. */
async function lock(t: Test, path: string, mode: number, given: number): Promise<void> {
  if (isRoot) await chown(path, 0, 0)
  await chmod(path, mode)
  t.teardown(async () => {
    await chmod(path, given)
    if (isRoot) await chown(path, uid, uid)
  })
}

const whose = isRoot ? 'belongs to root' : 'has the mode \\d+'

async function folderOf(t: Test): Promise<string> {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await chmod(folder, 0o755)
  return folder
}

t.test('the error for a new directory that belongs to another user names the owner and a remedy', async (t) => {
  const folder = await folderOf(t)
  const data = join(folder, 'data')
  await mkdir(data)
  await lock(t, data, 0o555, 0o755)
  assertMatch(
    t,
    await refusal(t, data),
    new RegExp(`${data} ${whose} and cannot be written to by user ${uid}\\.\\n.*(chown|chmod) -R .* ${data}"`),
  )
  const below = await refusal(t, join(data, 'below'))
  assertMatch(t, below, new RegExp(`${data} ${whose} and cannot be written to by user ${uid}`))
  assertExcludes(t, below, /chown -R/, 'what lies above the data directory is not given away')
})

t.test('the error for an inaccessible file or folder in the store names its path', async (t) => {
  const folder = await folderOf(t)
  const data = join(folder, 'data')
  await mkdir(data)
  const node = await startNodeProcess({ dataDir: data })
  await node.stop()
  const entries = await readdir(data, { recursive: true })
  if (isRoot) for (const entry of ['.', ...entries]) await chown(join(data, entry), uid, uid)
  const asked = entries.filter((entry) => /^(samsa-\w+|index|journal|index\/(LOCK|CURRENT))$/.test(entry))
  t.equal(asked.length, 5, entries.join(' '))
  for (const entry of asked) {
    const path = join(data, entry)
    await t.test(entry, async (t) => {
      await lock(t, path, 0, path.endsWith('index') || path.endsWith('journal') ? 0o755 : 0o644)
      assertMatch(
        t,
        await refusal(t, data),
        new RegExp(`${path} ${whose} and cannot be (read|written to|entered) by user ${uid}`),
      )
    })
  }
})

t.test('the error for an unusable data directory path explains the problem', async (t) => {
  const folder = await folderOf(t)
  await writeFile(join(folder, 'file'), '')
  assertMatch(t, await refusal(t, join(folder, 'file')), /file is not a directory, or its path leads through a file/)
  await symlink(join(folder, 'circle'), join(folder, 'circle'))
  assertMatch(t, await refusal(t, join(folder, 'circle', 'data')), /a loop of symbolic links/)
  assertMatch(t, await refusal(t, join(folder, 'a'.repeat(300))), /longer than its file system allows/)
})

t.test('the error for an unreadable config file names its owner', async (t) => {
  const folder = await folderOf(t)
  const config = join(folder, 'node.properties')
  await copyFile(resolve('package.json'), config)
  await lock(t, config, 0, 0o644)
  assertMatch(
    t,
    await refusal(t, join(folder, 'data'), ['--config', config]),
    new RegExp(`${config} ${whose} and cannot be read by user ${uid}`),
  )
})

t.test('the error for a cluster directory that belongs to another user names the owner', async (t) => {
  const folder = await folderOf(t)
  const dir = join(folder, 'cluster')
  await mkdir(dir)
  await writeFile(join(dir, 'cluster.json'), '{"version":2,"nodes":[]}')
  await lock(t, dir, 0o555, 0o755)
  assertMatch(t, await samsaAsUser(['down', '--dir', dir]), {
    code: 4,
    stderr: new RegExp(`^samsa: ${dir} ${whose} and cannot be written to by user ${uid}\\.`),
  })
})
