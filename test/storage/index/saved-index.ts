/** The index of one log, with its checkpoints in a map and a trace of the reads. */
import { checkpointLog } from '../../../storage/checkpoint/log-checkpoint.ts'
import { type PageSizes, PageStore } from '../../../storage/index/page-store.ts'
import type { Database, Operation } from '../../../storage/leveldb/database.ts'
import { keyPart } from '../../../storage/leveldb/keys.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import type { StoreFormat } from '../../../storage/types.ts'
import { CallTrace } from '../call-trace.ts'
import { keepingLogger, partition } from '../stores.ts'

/** Names a record by its table and the number that follows the log number, for example "P4" for a page. */
export const nameOf = (key: Buffer): string => key.toString('latin1', 0, 1) + (key.length > 9 ? keyPart(key, 1) : '')

/** Creates an empty log. */
export function savedIndex(sizes: PageSizes) {
  const [records, trace, logger] = [new Map<string, Buffer>(), new CallTrace(), keepingLogger()]
  const valueOf = (key: Buffer) => records.get(nameOf(key))
  const database = {
    getSync: (key) => trace.note(`sync ${nameOf(key)}`) ?? valueOf(key),
    get: (key) => trace.call(nameOf(key), () => valueOf(key)),
    getMany: (keys) => trace.call(`[${keys.map(nameOf).join()}]`, () => keys.map(valueOf)),
  } as Database
  const pages = new PageStore(database, sizes, logger)
  const state = new LogState(partition(1), 1, 0, pages)
  const { index } = state

  /** Applies operations, and returns their names. A deletion has the prefix "-". */
  const apply = (operations: readonly Operation[]): string[] =>
    operations.map((operation) => {
      const name = nameOf(operation.key)
      if (operation.type === 'put') records.set(name, operation.value)
      else records.delete(name)
      return operation.type === 'put' ? name : `-${name}`
    })

  /** Runs a successful checkpoint, and returns the names of its operations, which are atomic, in sorted order. */
  const save = (format: StoreFormat = 4): string[] => {
    const { operations, saved } = checkpointLog(state, format, 2)
    saved()
    return apply([...operations]).sort()
  }

  /** Appends batches with one offset and 100 bytes each. The timestamp of a batch is its offset. */
  const fill = (count: number): void => {
    for (let base = index.endOffset, end = base + count; base < end; base++)
      index.add(base, base + 1, 1000 + base, 100, 0, base)
  }

  return { state, index, pages, records, database, trace, logger, apply, save, fill }
}
