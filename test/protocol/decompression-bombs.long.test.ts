/** Tests small inputs that decompress to 256 MiB. */
import { gzipSync } from 'node:zlib'
import snappy from 'snappy'
import lz4 from 'lz4-napi'
import t from 'tap'
import { type CodecName, compress, decompress, loadCodecs } from '../../lib/protocol/records/codecs.ts'
import { assertThrows } from '../support/assertions.ts'

const mebibyte = 1024 * 1024

await loadCodecs()

t.test('decompression bombs are rejected early, without allocating much memory', async (t) => {
  const zeros = Buffer.alloc(256 * mebibyte)
  const bombs: readonly [CodecName, Buffer][] = [
    ['gzip', gzipSync(zeros)],
    ['snappy', snappy.compressSync(zeros)],
    ['lz4', lz4.compressFrameSync(zeros)],
    ['zstd', compress('zstd', zeros)],
  ]
  for (const [codec, bomb] of bombs) {
    assertThrows(t, () => decompress(codec, bomb, 32 * mebibyte), { name: 'CodecError', kind: 'tooLarge' })
    // A decoder that reaches the corrupt end has decompressed everything before it.
    // For zstd, these bytes are a last block with a valid header.
    bomb.write('0d0000ff', bomb.length - 4, 'hex')
    assertThrows(t, () => decompress(codec, bomb, 32 * mebibyte), { kind: 'tooLarge' }, `${codec} stops early`)
    assertThrows(t, () => decompress(codec, bomb, 512 * mebibyte), { kind: 'garbage' }, `${codec} has a corrupt end`)
  }
})
