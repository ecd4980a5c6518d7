/** The import rules within storage/. layers.ts has the rules between folders. */

/**
 * The layers of storage/, from the bottom up. A file may import only from its own layer and from lower layers, even if
 * it imports only types. Each layer lists its folders and files.
 */
export const storageLayers: readonly (readonly string[])[] = [
  ['state/'],
  ['types.ts', 'corruption.ts', 'limits.ts', 'deferred.ts'],
  ['leveldb/'],
  ['disk/'],
  ['segment-files/'],
  ['journal/'],
  ['index/'],
  ['metadata/'],
  ['log/'],
  ['checkpoint/', 'repair/'],
  ['drain/'],
  ['old-formats/format-3/'],
  ['recovery/'],
  ['old-formats/format-2/'],
  ['store/'],
  ['open.ts', 'inspect.ts', 'memory-disk.ts'],
]
