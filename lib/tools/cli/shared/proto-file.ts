/** Loads the file of `--proto` with its imports. */
import { dirname, resolve } from 'node:path'
import { PlainCodec } from '../../../client/schemas/plain-codec.ts'
import { SchemaError, ValueError } from '../../../schema/errors.ts'
import { protoSource } from '../../../schema/plain-protobuf.ts'
import { readClientFile } from '../../common/client-properties.ts'
import { usageFailure } from '../../common/failure.ts'
import { findProtoImport } from '../../common/schema-imports.ts'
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

function findImport(name: string, folder: string): string | undefined {
  const path = findProtoImport(name, folder)
  return path === undefined ? undefined : read(path)
}
