/** Generates the topics of a shop, and runs queries over them with the built-in engine. */
import { FetchedRecord } from '../../../lib/sql/fetched-record.ts'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { jsonText } from '../../../lib/values/value.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import type { Seeded } from '../../support/seed.ts'

/** A record whose value is sent as JSON. */
export interface TestRecord {
  readonly key: string | Buffer | null
  readonly timestamp: number
  readonly value: unknown
}

/** The records of each topic, in the order in which they are written. */
export type Topics = Readonly<Record<string, readonly TestRecord[]>>

/** The time of the first order, shortly before a change of day. */
export const start = Date.parse('2026-03-28T22:00Z')
/** One minute in milliseconds. */
export const minute = 60_000

/**
 * Generates orders, payments and customers. Records are up to 20 minutes out of order, and equal numbers and times have
 * several spellings. Amounts are multiples of 1/8, so that sums are exact in any order.
 */
export function shopTopics(random: Seeded, count = 40): Topics {
  const orNull = <T>(value: T): T | null | undefined => (random.below(7) === 0 ? random.pick([null, undefined]) : value)
  const spelled = (ms: number): string =>
    random.pick([
      new Date(ms).toISOString(),
      new Date(ms)
        .toISOString()
        .replace('T', ' ')
        .replace(/(\.000)?Z/, ''),
      new Date(ms + 120 * minute).toISOString().replace('Z', '+02:00'),
    ])
  const mixed = (number: number): number | string => random.pick([number, number, String(number)])
  const timeOf = (index: number): number => start + (index * 5 + random.below(20)) * minute
  const customers = Array.from({ length: 16 }, (_, index) => ({
    key: String(random.below(8)),
    timestamp: start - 100 * minute + index,
    value: random.below(5) === 0 ? null : { country: orNull(random.pick(['DK', 'DE', 'SE'])), level: random.below(3) },
  }))
  const orders = Array.from({ length: count }, (_, id) => ({
    key: `order-${id}`,
    timestamp: timeOf(id),
    value: {
      id,
      customer: orNull(mixed(random.below(10))),
      name: orNull(
        random.pick(['Ada', 'ada lovelace', ' Bo ', '\tZoë', '100%', 'a_b', "it's", '', 'null', '07', '7', '😀', 'ｚ']),
      ),
      amount: orNull((random.below(4000) - 1000) / 8),
      paid: orNull(random.below(2) === 0),
      placed: spelled(timeOf(id) + id),
      shipped: orNull(spelled(start + random.below(8) * 600 * minute)),
      tags: orNull(random.pick([[], ['sale'], ['wholesale'], ['gift', 'sale'], ['gift', 'gift']])),
      address: orNull({ floor: orNull(random.below(4)) }),
      trace: orNull(String(9_007_199_254_740_990n + BigInt(random.below(6)))),
    },
  }))
  const payments = Array.from({ length: count }, (_, index) => ({
    key: `payment-${index}`,
    timestamp: timeOf(index),
    value: {
      order_id: orNull(mixed(index - random.below(6))),
      fee: orNull(random.below(80) / 8),
      method: random.pick(['card', 'bank']),
    },
  }))
  return { customers, orders, payments }
}

/** Returns the records of a topic as a query reads them. A value that is a Buffer is not encoded. */
export function fetched(topic: string, topics: Topics): readonly FetchedRecord[] {
  return (topics[topic] ?? []).map(({ key, timestamp, value }, offset) => {
    const bytes = value === null || Buffer.isBuffer(value) ? value : Buffer.from(JSON.stringify(value))
    return new FetchedRecord(
      { topic, partition: 0 },
      { offset, timestamp, key: key === null ? null : Buffer.from(key), value: bytes, headers: [] },
    )
  })
}

/** Runs a query over stored records, and returns its rows as lines of JSON. */
export function storedResult(
  text: string,
  topics: Topics,
): { readonly lines: string[]; readonly warnings: readonly string[] } {
  const query = parseQuery(text)
  const run = new QueryRun(query, start)
  for (const record of fetched(query.joins[0]?.source.topic ?? '', topics)) run.addJoined(record)
  for (const record of fetched(query.source.topic, topics)) run.add(record)
  return { lines: run.finish().map(jsonText), warnings: run.compiled.warnings }
}
