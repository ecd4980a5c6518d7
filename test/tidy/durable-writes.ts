/**
 * The rule that commands and tools write files through lib/platform/durable-files.ts. It also covers the services that
 * no test traces, but only test/support/durability shows that a flush happens.
 */
import type { Rule } from './rules.ts'

/** The files whose writes need no flush, grouped by the reason. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  logs: [
    'lib/node/start/leak-check.ts',
    'lib/node/start/process/log-file.ts',
    'lib/tools/cli/up/copied-cluster.ts',
    'lib/tools/local-chaos/application-processes.ts',
    'lib/tools/local-cluster/launch.ts',
  ],
  'locks, reservations and temporary state': [
    'lib/tools/cli/chaos/run-news.ts',
    'lib/tools/cli/exec/fixture.ts',
    'lib/tools/local-chaos/run-lock.ts',
    'lib/tools/local-chaos/local-nodes.ts',
    'lib/tools/local-cluster/declaration-gate.ts',
    'lib/tools/local-cluster/port-reservations.ts',
  ],
  'copies that the caller flushes after it has resumed the nodes': [
    'lib/tools/cli/save/copy-cluster.ts',
    'lib/tools/local-chaos/node-disks.ts',
    'lib/tools/local-cluster/node-copies.ts',
  ],
}

const writer = /^(writeFile|appendFile|createWriteStream|copyFile|cp|writev?)(Sync)?$/
const openForWriting = /\bopen(Sync)?\(.*, '([wa]x?\+?|r\+)'/

/** A file that streams, appends or copies must also flush, and only `renameDurably` may rename. */
export const durableWrites: Rule = (files) =>
  files.flatMap(({ path, imports, text }) => {
    if (!/^lib\/(?!platform\/)/.test(path) || Object.values(exceptions).flat().includes(path)) return []
    const namesFrom = (module: RegExp): readonly string[] =>
      imports.flatMap(({ specifier, names }) => (module.test(specifier) ? names : []))
    const used = namesFrom(/^node:fs|\/platform\/files\.ts$/)
    if (used.some((name) => name.startsWith('rename'))) return [`${path} must rename with renameDurably`]
    const writes = used.some((name) => writer.test(name)) || openForWriting.test(text)
    const flushes = namesFrom(/\/durable-files\.ts$/).some((name) => name.startsWith('flush'))
    return writes && !flushes ? [`${path} must write with writeDurably, or call flushPath afterwards`] : []
  })
