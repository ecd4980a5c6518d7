/** Protobuf schemas, from .proto text or from a FileDescriptorProto in base64. */
import {
  create,
  createFileRegistry,
  type DescFile,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'
import { type FileDescriptorProto, FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'
import { messageOf } from '../../common/errors.ts'
import { isObject, type Json } from '../../values/json-tree.ts'
import type { JsonOutput } from '../json-output.ts'
import { SchemaError, ValueError } from '../errors.ts'
import type { Comparison, FieldForm, Finding, OnDoubt, Reading, Schema, SchemaImport, TextForm } from '../types.ts'
import { compareProtobuf } from './compatibility.ts'
import { decodeMessage } from './decode.ts'
import { encodeMessage } from './encode.ts'
import { isWrapper, knownSources, wellKnownFiles } from './known-files.ts'
import { messageIndexes, readMessageIndexes } from './message-indexes.ts'
import { packageScope, Symbols } from './names.ts'
import { interpretOptions, type PendingOptions } from './options.ts'
import { parseProtoText } from './parse.ts'
import { hasMessageAfter, type LinkedFile, printProto } from './print.ts'
import type { MessageReading } from './resolution.ts'

/** Files by import path. Each file comes after the files that it imports. */
type Files = ReadonlyMap<string, FileDescriptorProto>

interface LoadedFile extends LinkedFile {
  readonly registry: FileRegistry
  /** The files that this file imports, directly or indirectly. */
  readonly imported: Files
}

/** A parsed Protobuf schema. The constructor throws SchemaError. */
export class ProtobufSchema implements Schema {
  readonly type = 'PROTOBUF'
  readonly file: DescFile
  readonly #loaded: LoadedFile

  constructor(text: string, imports: readonly SchemaImport[]) {
    const referenced = new Map(imports.map(({ name, schema }) => [name, (schema as ProtobufSchema).#loaded]))
    try {
      // A descriptor is printed and parsed again, so that it passes the same checks as text.
      const source = /^[\w+/-]{8,}={0,2}$/.test(text.trim()) ? descriptorText(text.trim(), referenced) : text
      this.#loaded = loadText(source, referenced)
    } catch (error) {
      // The library reports invalid descriptors with plain errors.
      throw error instanceof SchemaError
        ? error
        : new SchemaError(`The schema is not valid Protobuf: ${messageOf(error)}.`)
    }
    this.file = this.#loaded.registry.getFile(this.#loaded.proto.name) as DescFile
  }

  print(form: TextForm): string {
    return form === 'serialized'
      ? Buffer.from(toBinary(FileDescriptorProtoSchema, this.#loaded.proto)).toString('base64')
      : printProto(this.#loaded, form === 'normalized' ? form : 'canonical')
  }

  /** Does nothing, because the constructor has already validated the schema. */
  validate(): void {}

  compareWithWriter(writer: Schema, comparison: Comparison): Finding[] {
    return compareProtobuf(this.file, (writer as ProtobufSchema).file, comparison)
  }

  decode(bytes: Buffer, start: number, output: JsonOutput, reading?: Reading): void {
    const { message, end } = readMessageIndexes(this.file, bytes, start)
    const read =
      reading?.schema instanceof ProtobufSchema
        ? reading.schema.#loaded.registry.getMessage(message.typeName)
        : undefined
    this.decodePlain(
      message,
      bytes.subarray(end),
      output,
      read && { message: read, keepsWritten: reading?.keepsWritten === true },
    )
  }

  /** Decodes a message without message indexes. Throws ValueError. */
  decodePlain(message: DescMessage, bytes: Buffer, output: JsonOutput, reading?: MessageReading): void {
    try {
      decodeMessage(message, bytes, this.#loaded.registry, output, reading)
    } catch (error) {
      if (error instanceof ValueError) throw error
      throw new ValueError(`The value is not a valid "${message.typeName}": ${messageOf(error)}.`)
    }
  }

  hasMessage(name: string): boolean {
    return this.#loaded.registry.getMessage(name)?.file === this.file
  }

  formsOf(name: string, messageName?: string): readonly FieldForm[] | undefined {
    const field = this.message(messageName).fields.find((own) => own.name === name || own.jsonName === name)
    if (field === undefined) return undefined
    if (field.fieldKind === 'list' || field.fieldKind === 'map') return ['null', 'array', 'object']
    const scalar =
      field.message !== undefined && isWrapper(field.message) ? field.message.fields[0]?.scalar : field.scalar
    if (scalar === undefined) return ['null', 'formatted', 'number', 'boolean', 'object']
    const isText = scalar === ScalarType.STRING || scalar === ScalarType.BYTES
    return ['null', isText ? 'string' : scalar === ScalarType.BOOL ? 'boolean' : 'number']
  }

  encode(value: Json, messageName?: string, onDoubt?: OnDoubt): Buffer {
    const message = this.message(messageName)
    const bytes = Buffer.concat([messageIndexes(message), this.encodePlain(message, value, onDoubt)])
    const other =
      messageName === undefined && this.file.messages.find((type) => type !== message && hasFields(type, value))
    if (other)
      onDoubt?.(
        'guessed',
        `A value was encoded as "${message.typeName}", but also fits "${other.typeName}". Specify the message.`,
      )
    return bytes
  }

  /** Encodes a message without message indexes. Throws ValueError. */
  encodePlain(message: DescMessage, value: Json, onDoubt?: OnDoubt): Uint8Array {
    try {
      return encodeMessage(message, value, { registry: this.#loaded.registry, onDoubt })
    } catch (error) {
      throw new ValueError(`The value is not a valid "${message.typeName}": ${messageOf(error)}.`)
    }
  }

  /** Returns the message with this name, or the first message. Throws ValueError. */
  message(name: string | undefined): DescMessage {
    const [first] = this.file.messages
    if (first === undefined) throw new ValueError('The schema declares no message.')
    if (name === undefined) return first
    if (this.hasMessage(name)) return this.#loaded.registry.getMessage(name) as DescMessage
    const all = [...nestedTypes(this.file)].filter((type) => type.kind === 'message')
    const message = all.find(({ typeName }) => typeName.endsWith(`.${name}`))
    if (message !== undefined) return message
    throw new ValueError(
      `The schema has no message "${name}". Its messages are ${all.map(({ typeName }) => typeName).join(', ')}.`,
    )
  }
}

function hasFields({ fields }: DescMessage, value: Json): boolean {
  return (
    isObject(value) &&
    [...value.keys()].every((key) => fields.some(({ name, jsonName }) => key === name || key === jsonName))
  )
}

function descriptorText(base64: string, referenced: ReadonlyMap<string, LoadedFile>): string {
  const proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(base64, 'base64'))
  proto.name = 'default'
  return printProto(link(proto, [], referenced), 'canonical')
}

function loadText(text: string, referenced: ReadonlyMap<string, LoadedFile>): LoadedFile {
  const { file, pending, implicit } = parseProtoText(text)
  // Move the types that maps and groups declare after the other nested messages (see `isTextOfVersion02`). This needs a
  // second link step, so it is skipped if they already come last.
  const misplaced = [...implicit].filter(([message, types]) => hasMessageAfter(message, (type) => types.has(type)))
  if (misplaced.length === 0) return link(file, pending, referenced)
  const inDescriptorOrder = link(file, pending, referenced)
  if (isTextOfVersion02(text, inDescriptorOrder)) return inDescriptorOrder
  for (const [message, types] of misplaced)
    message.nestedType.sort((a, b) => Number(types.has(a)) - Number(types.has(b)))
  return link(file, [], referenced)
}

/**
 * Whether Samsa 0.2 printed this schema text, judging by its exact layout, which no later version and no other registry
 * prints. Message indexes normally count only `message` declarations, as in Confluent's Java classes. Samsa 0.2 also
 * counted the types that maps and groups declare, and records written with its schemas must stay readable.
 */
function isTextOfVersion02(text: string, file: LinkedFile): boolean {
  return (['canonical', 'normalized'] as const).some((form) => printProto(file, form, 'inline') === text)
}

function link(
  proto: FileDescriptorProto,
  pending: readonly PendingOptions[],
  referenced: ReadonlyMap<string, LoadedFile>,
): LoadedFile {
  const imported = new Map([...new Set(proto.dependency)].flatMap((path) => [...filesOf(path, referenced)]))
  const file = [...imported.values(), proto]
  const symbols = new Symbols(file)
  symbols.link(proto)
  const build = (): FileRegistry => createFileRegistry(create(FileDescriptorSetSchema, { file }))
  const registry = build()
  for (const options of pending)
    interpretOptions(options, registry, (name) => symbols.resolve(name, packageScope(proto) + options.scope)?.slice(1))
  // Options such as `packed` change how fields are encoded, so the registry must be built again.
  return { proto, symbols, imported, registry: pending.length === 0 ? registry : build() }
}

/** Returns an imported file and everything that it imports. A reference takes precedence over a known file. */
function filesOf(path: string, referenced: ReadonlyMap<string, LoadedFile>): Files {
  const wellKnown = wellKnownFiles.get(path)
  if (wellKnown !== undefined)
    return new Map([...wellKnown.dependency.flatMap((other) => [...filesOf(other, referenced)]), [path, wellKnown]])
  const source = knownSources.get(path)
  const loaded = referenced.get(path) ?? (source === undefined ? undefined : loadText(source, new Map()))
  if (loaded === undefined)
    throw new SchemaError(
      `The import "${path}" cannot be resolved. Register that file, and add a reference with this name.`,
    )
  // The copy keeps the prototype, which holds the defaults of unset fields.
  const named = Object.assign(create(FileDescriptorProtoSchema), loaded.proto, { name: path })
  return new Map([...loaded.imported, [path, named]])
}
