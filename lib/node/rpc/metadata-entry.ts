/**
 * Inspects metadata log entries without decoding them. The full decoder is in
 * lib/node/quorum/record-codec.ts.
 */
import protobuf from 'protobufjs/minimal.js'

/**
 * The newest entry version that this release can read. Version 2 added timestamps and the reasons for changes. Version
 * 3 added ACLs, credentials and quotas.
 */
export const metadataEntryVersion = 3

const recordsField = 2
const votersField = 12

/**
 * Checks whether the first record of an entry is a voter set, without decoding it. Returns true for invalid bytes, so
 * that the caller decodes them and gets an error.
 */
export function beginsWithVoters(bytes: Uint8Array): boolean {
  try {
    const reader = protobuf.Reader.create(bytes)
    while (reader.pos < reader.len) {
      const tag = reader.uint32()
      if (tag >>> 3 === recordsField) return reader.uint32() > 0 && reader.uint32() >>> 3 === votersField
      reader.skipType(tag & 7)
    }
    return false
  } catch {
    return true
  }
}
