/** Reads messages in the formats v0 and v1. */
import t from 'tap'
import { decodeBatch, fetchedBatches } from '../../lib/client/consumer/fetched-batches.ts'
import { assertThrows } from '../support/assertions.ts'

/**
 * Twelve sets of three records with a gap, written by MemoryRecordsBuilder of Kafka 4.4: v0, v1, and v1 with
 * LogAppendTime, each without compression and with gzip, snappy and lz4.
 */
const segment = Buffer.from(
  `
  AAAAAAAAAAAAAAAPUd86MgAA/////wAAAAFhAAAAAAAAAAEAAAAPTjkkFQAAAAAAAWsAAAAAAAAAAAAAAAMAAAAPkIIE9gAAAAAAAWv/////AAAA
  AAAAAAcAAABQXmN9cAAB/////wAAAEIfiwgAAAAAAAD/Y2AAAxYg5g+8b2XEwPAfCIA8xkSIDAMrSMrPUkUUzGPMZkAAdpDUhCaWb1ApkFYAyNdd
  KlEAAAAAAAAAAAAACwAAAGUqrRMFAAL/////AAAAV4JTTkFQUFkAAAAAAQAAAAEAAABDUQAACQFMCAAAAA9R3zoyAAD/////AAAAAWEJGgQACQEb
  DE45JBUFEAQBawUHCQEACwEbOJCCBPYAAAAAAAFr/////wAAAAAAAAAPAAAAYpR85JgAA/////8AAABUBCJNGGBAGkUAAAASAAEA8gUMAAAAD1Hf
  OjIAAP////8AAAABYRoAIAANGwBBTjkkFRAAIQFrBwACAgAQDxsA8ACQggT2AAAAAAABa/////8AAAAAAAAAAAAAABAAAAAXjpA5UAEAAAAAAAAA
  A+r/////AAAAAWEAAAAAAAAAEQAAABd6QZx0AQAAAAAAAAAD6QAAAAFrAAAAAAAAAAAAAAATAAAAF6APbKoBAAAAAAAAAAPrAAAAAWv/////AAAA
  AAAAABcAAABegJjyZQEBAAAAAAAAA+v/////AAAASB+LCAAAAAAAAP9jYIAD8b4JlgGMUA7zq/9AAGQwJkJFQDLiVY5zSuBKXoJEsxEGMDCDlCzg
  z1kFV/IarARkFAAHL6TfaQAAAAAAAAAAAAAbAAAAdTp8pSsBAgAAAAAAAAPr/////wAAAF+CU05BUFBZAAAAAAEAAAABAAAAS2kAABkBFBeOkDlQ
  AQ0QKAPq/////wAAAAFhDRIgAQAAABd6QZx0AQkBAQQD6QEfAGsBCw0BAAMBIwygD2yqFSMk6wAAAAFr/////wAAAAAAAAAfAAAAcRPv2g8BAwAA
  AAAAAAPr/////wAAAFsEIk0YYECCTAAAABYAAQBjF46QOVABEACzA+r/////AAAAAWESAAAaAFAXekGcdAkAAAIAIAPpHwAQawsAAwIAlQMAAAAX
  oA9sqiMAoOsAAAABa/////8AAAAAAAAAAAAAACAAAAAX4iWH2gEIAAAAAAAAE4j/////AAAAAWEAAAAAAAAAIQAAABf9w5n9AQgAAAAAAAATiAAA
  AAFrAAAAAAAAAAAAAAAjAAAAFyN4uR4BCAAAAAAAABOIAAAAAWv/////AAAAAAAAACcAAABbtz4/pQEJAAAAAAAAE4j/////AAAARR+LCAAAAAAA
  AP9jYIAD8Ueq7bcYOSAc4Y7/QABkMCZCpRlBSv4envkXoQQkmo0wgIEZpES5YqccmhKQUQD/7dITaQAAAAAAAAAAAAArAAAAbkrBrQMBCgAAAAAA
  ABOI/////wAAAFiCU05BUFBZAAAAAAEAAAABAAAARGkAABkBGBfiJYfaAQgJESgTiP////8AAAABYQkRKAABAAAAF/3Dmf0BFSMBHwBrDR8BAQAD
  ASMMI3i5HjojAAz/////AAAAAAAAAC8AAABppYBFkQELAAAAAAAAE4j/////AAAAUwQiTRhgQIJEAAAAFgABAHIX4iWH2gEIEQCyE4j/////AAAA
  AWERAKYAAQAAABf9w5n9IwAAFgATax8AAAIAEAMjAEojeLkeIwBQa/////8AAAAA`,
  'base64',
)

const expected = [
  [-1, -1, -1],
  [1002, 1001, 1003],
  [5000, 5000, 5000],
].flatMap((times, format) =>
  [0, 4, 8, 12].flatMap((base) => [
    [16 * format + base, times[0], null, 'a'],
    [16 * format + base + 1, times[1], 'k', ''],
    [16 * format + base + 3, times[2], 'k', null],
  ]),
)

function read(records: Buffer, from: number) {
  return fetchedBatches({ topic: 'old', partition: 2, records, from, highWatermark: 48, aborted: [] })
    .flatMap((batch) => decodeBatch(batch).records)
    .map(({ offset, timestamp, key, value }) => [offset, timestamp, key && String(key), value && String(value)])
}

t.test('keeps offsets, timestamps, keys and values, from any start', async (t) => {
  for (let from = 0; from <= 48; from++)
    t.strictSame(
      read(segment, from),
      expected.filter(([offset]) => Number(offset) >= from),
    )
})

t.test('names a corrupt message by topic, partition and offset', async (t) => {
  const corrupt = Buffer.from(segment)
  corrupt[corrupt.length - 1] ^= 1
  assertThrows(
    t,
    () => read(corrupt, 0),
    /Partition 2 of "old" .* format v1 \(wrong checksum\), at or before offset 47/,
  )
})
