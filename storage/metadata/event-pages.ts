/**
 * The stored events of the metadata log, in pages of text. A node needs them only for queries about the past,
 * so nothing reads them at startup, and earlier releases ignore their table.
 */
import type { IndexWriter } from '../index/index-writer.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import { keyPart, table, tableKey, tableRange } from '../leveldb/keys.ts'
import { decodeValue, encodeValue } from '../leveldb/value-codec.ts'
import type { EventPage, EventPages } from '../types.ts'

/** The key has the whole description, so that listing the pages reads none of them. Its parts must not be negative. */
function keyOf({ from, to, startsAt, bytes }: EventPage): Buffer {
  return tableKey(table.eventPage, from, to, startsAt + 1, bytes)
}

/** Returns the pages of a store. */
export function storedEventPages(database: Database, writer: IndexWriter): EventPages {
  return {
    async list() {
      const pages: EventPage[] = []
      for await (const pairs of database.scan(tableRange(table.eventPage), true))
        for (const [key] of pairs)
          pages.push({
            from: keyPart(key, 0),
            to: keyPart(key, 1),
            startsAt: keyPart(key, 2) - 1,
            bytes: keyPart(key, 3),
          })
      return pages
    },
    async read(page) {
      const key = keyOf(page)
      const value = await database.get(key)
      return value && decodeValue(key, value, `the page of events at offset ${page.from}`).toString()
    },
    replace(removed, added) {
      return writer.commit([
        ...removed.map((page): Operation => ({ type: 'del', key: keyOf(page) })),
        ...added.map(({ page, content }): Operation => {
          const key = keyOf(page)
          return { type: 'put', key, value: encodeValue(key, Buffer.from(content)) }
        }),
      ])
    },
  }
}
