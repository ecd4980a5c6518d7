/** Loads the file of `--proto` with its imports. */
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { PlainCodec } from '../../../client/schemas/plain-codec.ts'
import { SchemaError, ValueError } from '../../../schema/errors.ts'
import { protoSource } from '../../../schema/plain-protobuf.ts'
import { readClientFile } from '../../common/client-properties.ts'
import { usageFailure } from '../../common/failure.ts'
import { decodeText } from '../../common/text-encoding.ts'

const read = (path: string): string => decodeText(readClientFile(path), path)

/** Returns the codec for a message of a file. Throws Failure. */
export function openProtoFile(file: string, message: string | undefined): PlainCodec {
  try {
    return new PlainCodec({
      source: protoSource(read(file), (path) => findImport(path, dirname(resolve(file)))),
      message,
    })
  } catch (error) {
    if (error instanceof ValueError) throw usageFailure(`${file}: ${error.message}`, 'Name the message with --message.')
    throw error instanceof SchemaError ? usageFailure(`${file}: ${error.message}`) : error
  }
}

/** Import paths are relative to the root of a source tree, which is the file's folder or one of its parents. */
function findImport(path: string, folder: string): string | undefined {
  if (existsSync(join(folder, path))) return read(join(folder, path))
  return dirname(folder) === folder ? undefined : findImport(path, dirname(folder))
}
