/**
 * Detects holes in a sequence of unflushed writes. After a power loss, LevelDB skips the missing parts of its log and
 * keeps the later writes. Each write therefore stores a numbered key, and deletes the key of the previous write. Any
 * prefix of the writes leaves one key, whereas a hole also leaves the key that the first missing write had deleted.
 */
import type { Database, KeyRange, Operation } from '../../../../storage/leveldb/database.ts'

const prefix = '\0write\0'
const links: KeyRange = { gte: Buffer.from(prefix), lt: Buffer.from('\0write\x01') }
const linkKey = (number: number): Buffer => Buffer.from(`${prefix}${number}`)
const putLink = (number: number): Operation => ({ type: 'put', key: linkKey(number), value: Buffer.of(0) })

/** Writes atomically, without a flush. Calls must not overlap. */
export type ChainedWrite = (operations: readonly Operation[]) => Promise<void>

/** Starts a new chain. If the previous one has a hole, the keys in `invalidated` are deleted in the same write. */
export async function beginChain(
  database: Pick<Database, 'scan' | 'write'>,
  invalidated: KeyRange,
): Promise<ChainedWrite> {
  const deletions = async (range: KeyRange): Promise<Operation[]> => {
    const operations: Operation[] = []
    for await (const pairs of database.scan(range, true))
      for (const [key] of pairs) operations.push({ type: 'del', key })
    return operations
  }
  const previous = await deletions(links)
  await database.write([...previous, ...(previous.length > 1 ? await deletions(invalidated) : []), putLink(0)], true)
  let last = 0
  return (operations) => database.write([...operations, { type: 'del', key: linkKey(last) }, putLink(++last)], false)
}
