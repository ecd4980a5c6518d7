/** The packages that load a binary from their own folder, so the build cannot copy their code into dist/. */
export const codecPackages = ['@bokuweb/zstd-wasm', '@node-rs/crc32', 'lz4-napi', 'snappy']
