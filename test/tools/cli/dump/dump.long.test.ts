/** Tests what `samsa dump` and `samsa restore` preserve, and how they handle incomplete dumps. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { Admin, bytes, Consumer, Producer } from '../../../../lib/client/index.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

const cluster = await createCluster({ topics: { all: { partitions: 2, config: { 'retention.ms': -1 } } } })
const folder = await temporaryFolder()
t.teardown(() => Promise.all([cluster.stop(), removeFolder(folder)]))

async function run(words: string): Promise<{ readonly code: number | null; readonly out: string }> {
  const args = [...words.split(' '), '--bootstrap', cluster.bootstrap]
  const { code, stdout, stderr } = await runCommand(args, { cwd: folder })
  return { code, out: stdout + stderr }
}

async function recordsOf(topic: string, count: number) {
  const consumer = new Consumer({
    bootstrapServers: cluster.bootstrap,
    topics: [topic],
    autoOffsetReset: 'earliest',
    headers: bytes,
  })
  const results = []
  for await (const { partition, timestamp, key, value, headers } of consumer) {
    results.push(JSON.stringify([partition, timestamp, key, value, headers]))
    if (results.length === count) break
  }
  await consumer.close()
  return results.sort()
}

t.before(async () => {
  const producer = new Producer({ bootstrapServers: cluster.bootstrap, headers: bytes, transactionalId: 'some' })
  const headers: [string, Buffer | null][] = [
    ['h', Buffer.from([0xff])],
    ['h', null],
  ]
  // Transactions leave gaps between the offsets.
  for (const key of [null, 'key', '']) {
    const transaction = await producer.beginTransaction()
    await transaction.send('all', [
      { key, value: null, timestamp: 5, partition: 0, headers },
      { key, value: Buffer.from([0xc3, 0x28]), timestamp: 1_700_000_000_000, partition: 0 },
      { key, value: '1.10\n"ü"', partition: 1, timestamp: 7 },
    ])
    await transaction.commit()
  }
  await producer.close()
  const admin = new Admin({ bootstrapServers: cluster.bootstrap })
  await admin.alterGroupOffsets('readers', [
    { topic: 'all', partition: 0, nextOffset: 4 },
    { topic: 'all', partition: 1, nextOffset: 6 },
  ])
  await admin.close()
})

for (const format of ['json', 'batches'])
  t.test(`${format}: restore preserves all record fields, and groups resume at the same record`, async (t) => {
    assertMatch(t, await run(`dump all --format ${format} --to ${format}.gz`), { code: 0 })
    assertMatch(t, await run(`restore ${format}.gz --rename all=${format}`), { code: 0 })
    t.strictSame(await recordsOf(format, 9), await recordsOf('all', 9))
    const admin = new Admin({ bootstrapServers: cluster.bootstrap })
    const offsets = (await admin.listGroupOffsets('readers')).filter(({ topic }) => topic === format)
    // Offsets 0, 1, 3, 4, 6, 7 and 0, 2, 4 have become 0 to 5 and 0 to 2.
    t.strictSame(
      offsets.map(({ nextOffset }) => nextOffset),
      [3, 3],
    )
    const [retention] = (await admin.describeConfigs({ type: 'topic', name: format })).filter(
      ({ name }) => name === 'retention.ms',
    )
    t.equal(retention?.value, '-1')
    await admin.close()
  })

t.test('restore rejects a truncated or corrupt dump', async (t) => {
  for (const format of ['json', 'batches']) {
    await run(`dump all --format ${format} --to whole`)
    const whole = await readFile(join(folder, 'whole'))
    const withoutEnd = whole.subarray(0, whole.lastIndexOf('{"end":'))
    await writeFile(join(folder, 'short'), withoutEnd)
    assertMatch(t, await run(`restore short --rename all=short-${format}`), {
      code: 1,
      out: 'samsa: "short" is truncated after 9 records.\n  Create a new dump. The records up to that point were restored, but group offsets were not.\n',
    })
    await writeFile(join(folder, 'short.gz'), gzipSync(whole).subarray(0, -20))
    assertMatch(t, await run(`restore short.gz --rename all=shorter-${format}`), {
      code: 1,
      out: /^samsa: "short\.gz" is truncated after \d+ records?\./,
    })
    const index = whole.indexOf('1.10')
    whole[index] = 0x32
    await writeFile(join(folder, 'damaged'), whole)
    assertMatch(t, await run(`restore damaged --rename all=damaged-${format}`), {
      code: 1,
      out: /^samsa: "damaged" is corrupt after \d+ records?\./,
    })
  }
  await writeFile(join(folder, 'other'), 'hello\n')
  assertMatch(t, await run('restore other'), {
    code: 2,
    out: 'samsa: "other" is not a dump.\n  Expected a file written by "samsa dump".\n',
  })
  assertMatch(t, await run('restore none'), { code: 5, out: 'samsa: file "none" does not exist.\n' })
})

t.test('dump fails for a missing topic when it writes to standard output', async (t) => {
  assertMatch(t, await run('dump alll'), {
    code: 5,
    out: /^samsa: topic "alll" does not exist\.\n +Did you mean "all"\?/,
  })
})

t.test('restore does not write to a topic that already has records', async (t) => {
  await run('dump all --to again')
  assertMatch(t, await run('restore again'), {
    code: 6,
    out: 'samsa: topic "all" already has records.\n  Delete it, choose another name with --rename, or add the records with --append.\n',
  })
  assertMatch(t, await run('restore again --rename all=json --append'), { code: 0 })
  t.equal((await recordsOf('json', 18)).length, 18)
})

t.test('rejects a rename that matches no topic, and never mirrors a topic onto itself', async (t) => {
  await run('dump all json --to two')
  assertMatch(t, await run('restore two --rename all.*=x-*'), {
    code: 2,
    out: 'samsa: --rename all.*=x-* matches no topic.\n  The part before "=" must be a full topic name, or "*" for all remaining topics.\n',
  })
  const joined = await run('restore two --rename all=one --rename json=one')
  assertMatch(t, joined, { code: 0, out: containing('all and json are merged into one') })
  t.equal((await recordsOf('one', 27)).length, 27)
  const mirror = `mirror --exit-at-end --from ${cluster.bootstrap}`
  for (const [flags, out] of [
    ['--topics all --rename al*=x-*', '--rename al*=x-* matches no topic.'],
    ['--topics all,json --rename all=x', 'topic "json" would be copied onto itself'],
    ['--topics all,json --rename all=json --rename json=all', 'topic "all" would be copied onto itself'],
    ['--topics all,json --rename *=x', 'all and json would both become x.'],
  ] as const)
    assertMatch(t, await run(`${mirror} ${flags}`), { code: 2, out: containing(out) }, flags)
  for (const round of [1, 2]) {
    assertMatch(t, await run(`${mirror} --rename one=copy`), {
      code: 0,
      out: containing(`Copied ${round === 1 ? 27 : 0} records`),
    })
    t.equal((await recordsOf('copy', 27)).length, 27)
  }
})

t.test('reports invalid --map files', async (t) => {
  await writeFile(join(folder, 'none.mjs'), 'export const a = 1')
  await writeFile(join(folder, 'throws.mjs'), 'export default (record) => record.no.such')
  assertMatch(t, await run('dump all --map no.mjs --to x'), { code: 5, out: 'samsa: file "no.mjs" does not exist.\n' })
  assertMatch(t, await run('dump all --map none.mjs --to x'), {
    code: 2,
    out: 'samsa: the default export of --map none.mjs is not a function.\n  Write "export default (record) => record", or "module.exports = (record) => record" in a .cjs file.\n',
  })
  assertMatch(t, await run('dump all --map throws.mjs --to x'), {
    code: 1,
    out: /^samsa: --map throws\.mjs failed at all\/\d+, offset 0: TypeError: /,
  })
})
