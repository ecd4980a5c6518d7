/**
 * Parses .proto text into a descriptor like protoc's. Type names and options are resolved in a later step. The parser
 * of protobufjs cannot replace this one: its descriptors lose custom options, so a schema could not be printed again.
 */
import { create, type DescMessage } from '@bufbuild/protobuf'
import * as wkt from '@bufbuild/protobuf/wkt'
import { defaultJsonName, maxEnumNumber, maxFieldNumber, scalarTypes } from './names.ts'
import { parseOptionName, parseOptionValue, type PendingOptions } from './options.ts'
import { escapedBytes, integerOf, Tokens } from './tokens.ts'

/** protoc's limits on the nesting of messages and on the length of a package name. */
const maxMessageDepth = 32
const maxPackageLength = 511
const Label = wkt.FieldDescriptorProto_Label
const labels = new Map([
  ['optional', Label.OPTIONAL],
  ['required', Label.REQUIRED],
  ['repeated', Label.REPEATED],
])

type Owner = PendingOptions['owner']
type Field = wkt.FieldDescriptorProto

interface ParsedFile {
  readonly file: wkt.FileDescriptorProto
  readonly pending: readonly PendingOptions[]
  /** The nested types that the maps and the groups of each message declare. */
  readonly implicit: ReadonlyMap<wkt.DescriptorProto, ReadonlySet<wkt.DescriptorProto>>
}

/** Parses a file. Throws SchemaError. */
export function parseProtoText(text: string): ParsedFile {
  const parser = new ProtoParser(text)
  return { file: parser.file(), pending: [...parser.pending.values()], implicit: parser.implicit }
}

class ProtoParser {
  readonly pending = new Map<Owner, PendingOptions>()
  readonly implicit = new Map<wkt.DescriptorProto, Set<wkt.DescriptorProto>>()
  readonly #tokens: Tokens
  readonly #file = create(wkt.FileDescriptorProtoSchema, { name: 'default' })
  readonly #declared = new Set<string>()
  #scope = ''

  constructor(text: string) {
    this.#tokens = new Tokens(text)
  }

  file(): wkt.FileDescriptorProto {
    const tokens = this.#tokens
    const file = this.#file
    if (tokens.current === '') throw tokens.error('the schema is empty')
    while (tokens.current !== '') {
      if (tokens.skip(';')) continue
      if (tokens.current === 'syntax' || tokens.current === 'edition') this.#syntax()
      else if (tokens.skip('package')) this.#package()
      else if (tokens.skip('import')) this.#import()
      else if (tokens.skip('option')) this.#optionStatement(file, wkt.FileOptionsSchema)
      else if (tokens.skip('message')) file.messageType.push(this.#message())
      else if (tokens.skip('enum')) file.enumType.push(this.#enum())
      else if (tokens.skip('service')) file.service.push(this.#service())
      else if (tokens.skip('extend')) this.#extend(file.extension)
      else throw tokens.expected('a declaration such as "syntax" or "message"')
    }
    return file
  }

  #syntax(): void {
    const tokens = this.#tokens
    const keyword = tokens.next()
    tokens.expect('=')
    const name = tokens.bytes().toString()
    if (!(keyword === 'syntax' ? ['proto2', 'proto3'] : ['2023']).includes(name))
      throw tokens.error(`the ${keyword} "${name}" is not supported; use proto2, proto3 or edition 2023`)
    if (name === 'proto3') this.#file.syntax = name
    if (name === '2023') Object.assign(this.#file, { syntax: 'editions', edition: wkt.Edition.EDITION_2023 })
    tokens.expect(';')
  }

  #package(): void {
    const name = this.#tokens.qualifiedName()
    if (name.startsWith('.') || name.length > maxPackageLength) throw this.#tokens.error('the package name is invalid')
    this.#file.package = name
    this.#tokens.expect(';')
  }

  #import(): void {
    const { dependency, publicDependency } = this.#file
    if (this.#tokens.skip('public')) publicDependency.push(dependency.length)
    else this.#tokens.skip('weak')
    dependency.push(this.#tokens.bytes().toString())
    this.#tokens.expect(';')
  }

  /** Parses the statements between braces. Options are added to `owner`, and `statement` parses everything else. */
  #block(owner: Owner, schema: DescMessage, statement: () => void): void {
    const tokens = this.#tokens
    tokens.expect('{')
    while (!tokens.skip('}')) {
      if (tokens.skip('option')) this.#optionStatement(owner, schema)
      else if (!tokens.skip(';')) statement()
    }
  }

  #optionStatement(owner: Owner, schema: DescMessage): void {
    this.#addOption(owner, schema, parseOptionName(this.#tokens))
    this.#tokens.expect(';')
  }

  #addOption(owner: Owner, schema: DescMessage, path: readonly string[]): void {
    const pending = this.pending.get(owner) ?? { owner, schema, scope: this.#scope, options: [] }
    pending.options.push({ path, value: parseOptionValue(this.#tokens) })
    this.pending.set(owner, pending)
  }

  /** Parses optional options in brackets, and the semicolon that ends the declaration. */
  #trailingOptions(option: (path: readonly string[]) => void): void {
    this.#bracketedOptions(option)
    this.#tokens.expect(';')
  }

  #bracketedOptions(option: (path: readonly string[]) => void): void {
    const tokens = this.#tokens
    if (!tokens.skip('[')) return
    do option(parseOptionName(tokens))
    while (tokens.skip(','))
    tokens.expect(']')
  }

  /** Checks that a name or a field number is new in the current scope. */
  #declare<Name extends string | number>(name: Name): Name {
    const key = `${this.#scope}.${name}`
    if (this.#declared.has(key)) {
      const what = typeof name === 'number' ? `the field number ${name}` : `the name "${name}"`
      throw this.#tokens.error(
        `${what} is used twice in ${this.#scope === '' ? 'the file' : `"${this.#scope.slice(1)}"`}`,
      )
    }
    this.#declared.add(key)
    return name
  }

  #message(name = this.#tokens.identifier()): wkt.DescriptorProto {
    const tokens = this.#tokens
    const message = create(wkt.DescriptorProtoSchema, { name: this.#declare(name) })
    const outer = this.#scope
    this.#scope += `.${message.name}`
    if (this.#scope.split('.').length > maxMessageDepth + 1 || this.#scope.length > 2 * maxPackageLength)
      throw tokens.error(`messages are nested more than ${maxMessageDepth} levels deep, or their names are too long`)
    this.#block(message, wkt.MessageOptionsSchema, () => this.#messageStatement(message))
    this.#scope = outer
    // protoc represents each optional field of proto3 by a oneof, after the declared oneofs.
    for (const field of message.field.filter(({ proto3Optional }) => proto3Optional))
      field.oneofIndex = message.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name: `_${field.name}` })) - 1
    return message
  }

  #messageStatement(message: wkt.DescriptorProto): void {
    const tokens = this.#tokens
    if (tokens.skip('message')) message.nestedType.push(this.#message())
    else if (tokens.skip('enum')) message.enumType.push(this.#enum())
    else if (tokens.skip('extend')) this.#extend(message.extension)
    else if (tokens.skip('oneof')) this.#oneof(message)
    else if (tokens.skip('reserved'))
      this.#reserved(message.reservedName, 1, maxFieldNumber, (start, last) =>
        message.reservedRange.push(create(wkt.DescriptorProto_ReservedRangeSchema, { start, end: last + 1 })),
      )
    else if (tokens.skip('extensions')) {
      this.#ranges(1, maxFieldNumber, (start, last) =>
        message.extensionRange.push(create(wkt.DescriptorProto_ExtensionRangeSchema, { start, end: last + 1 })),
      )
      // The options of an extension range only guide the compiler.
      this.#trailingOptions(() => parseOptionValue(tokens))
    } else message.field.push(this.#field(message))
  }

  #oneof(message: wkt.DescriptorProto): void {
    const oneof = create(wkt.OneofDescriptorProtoSchema, { name: this.#declare(this.#tokens.identifier()) })
    const oneofIndex = message.oneofDecl.push(oneof) - 1
    const before = message.field.length
    this.#block(oneof, wkt.OneofOptionsSchema, () => {
      // Some clients print protoc's representation of an optional field, which is a oneof with that field.
      this.#tokens.skip('optional')
      if (labels.has(this.#tokens.current) || this.#tokens.current === 'map')
        throw this.#tokens.error(`a field of a oneof cannot be "${this.#tokens.current}"`)
      message.field.push(Object.assign(this.#field(message), { oneofIndex }))
    })
    if (message.field.length === before) throw this.#tokens.error(`the oneof "${oneof.name}" has no fields`)
  }

  /** Parses a field of `message`, or an extension if `message` is undefined. */
  #field(message: wkt.DescriptorProto | undefined): Field {
    const tokens = this.#tokens
    const label = labels.get(tokens.current)
    if (label !== undefined) tokens.next()
    const field = create(wkt.FieldDescriptorProtoSchema, { label: label ?? Label.OPTIONAL })
    if (this.#file.syntax === 'proto3' && label === Label.REQUIRED) throw tokens.error('proto3 has no required fields')
    if (this.#file.syntax === 'proto3' && label === Label.OPTIONAL) field.proto3Optional = true
    if (tokens.skip('group')) return this.#group(message, field)
    const type = tokens.qualifiedName()
    const entry = type === 'map' && message !== undefined && tokens.skip('<') ? this.#mapEntry() : undefined
    field.name = this.#declare(tokens.identifier())
    if (entry === undefined || message === undefined) setType(field, type)
    else {
      entry.name = this.#declare(`${defaultJsonName(`_${field.name}`)}Entry`)
      this.#addImplicit(message, entry)
      Object.assign(field, { label: Label.REPEATED, typeName: entry.name })
    }
    tokens.expect('=')
    field.number = tokens.integer(1, maxFieldNumber)
    if (message !== undefined) this.#declare(field.number)
    this.#trailingOptions((path) => {
      if (path.join() === 'json_name') field.jsonName = tokens.bytes().toString()
      else if (path.join() === 'default') field.defaultValue = this.#defaultValue(type)
      else this.#addOption(field, wkt.FieldOptionsSchema, path)
    })
    return field
  }

  #group(message: wkt.DescriptorProto | undefined, field: Field): Field {
    const tokens = this.#tokens
    if (message === undefined || this.#file.syntax !== '')
      throw tokens.error('a group is only supported as a field of a proto2 message; use a nested message')
    const name = tokens.identifier()
    tokens.expect('=')
    const number = this.#declare(tokens.integer(1, maxFieldNumber))
    Object.assign(field, {
      name: this.#declare(name.toLowerCase()),
      number,
      typeName: name,
      type: wkt.FieldDescriptorProto_Type.GROUP,
    })
    this.#bracketedOptions((path) => this.#addOption(field, wkt.FieldOptionsSchema, path))
    this.#addImplicit(message, this.#message(name))
    return field
  }

  #addImplicit(message: wkt.DescriptorProto, type: wkt.DescriptorProto): void {
    message.nestedType.push(type)
    this.implicit.set(message, (this.implicit.get(message) ?? new Set()).add(type))
  }

  #defaultValue(type: string): string {
    if (type === 'bytes') return escapedBytes(this.#tokens.bytes())
    if (type === 'string') return this.#tokens.bytes().toString()
    const sign = this.#tokens.skip('-') ? '-' : ''
    if (!/^(?:\w|\.\d)/.test(this.#tokens.current)) throw this.#tokens.expected(`a default of the type ${type}`)
    const text = this.#tokens.next()
    return sign + String(integerOf(text) ?? (Number.isFinite(Number(text)) ? Number(text) : text))
  }

  #mapEntry(): wkt.DescriptorProto {
    const field = ['key', 'value'].map((name, index) => {
      const member = create(wkt.FieldDescriptorProtoSchema, { name, number: index + 1, label: Label.OPTIONAL })
      if (name === 'key' && !/^(?:[us]?int\d\d|s?fixed\d\d|bool|string)$/.test(this.#tokens.current))
        throw this.#tokens.expected('an integer type, bool or string as the key of a map')
      setType(member, this.#tokens.qualifiedName())
      this.#tokens.expect(name === 'key' ? ',' : '>')
      return member
    })
    return create(wkt.DescriptorProtoSchema, { field, options: { mapEntry: true } })
  }

  #extend(extensions: Field[]): void {
    const tokens = this.#tokens
    const extendee = tokens.qualifiedName()
    tokens.expect('{')
    while (!tokens.skip('}'))
      if (!tokens.skip(';')) extensions.push(Object.assign(this.#field(undefined), { extendee }))
  }

  #reserved(names: string[], min: number, max: number, addRange: (start: number, last: number) => void): void {
    const tokens = this.#tokens
    if (/^[-\d]/.test(tokens.current)) this.#ranges(min, max, addRange)
    else {
      do names.push(tokens.isAtString ? tokens.bytes().toString() : tokens.identifier())
      while (tokens.skip(','))
    }
    tokens.expect(';')
  }

  #ranges(min: number, max: number, add: (start: number, last: number) => void): void {
    const tokens = this.#tokens
    do {
      const start = tokens.integer(min, max)
      add(start, !tokens.skip('to') ? start : tokens.skip('max') ? max : tokens.integer(start, max))
    } while (tokens.skip(','))
  }

  #enum(): wkt.EnumDescriptorProto {
    const tokens = this.#tokens
    const declared = create(wkt.EnumDescriptorProtoSchema, { name: this.#declare(tokens.identifier()) })
    this.#block(declared, wkt.EnumOptionsSchema, () => {
      if (tokens.skip('reserved'))
        return this.#reserved(declared.reservedName, -maxEnumNumber - 1, maxEnumNumber, (start, end) =>
          declared.reservedRange.push(create(wkt.EnumDescriptorProto_EnumReservedRangeSchema, { start, end })),
        )
      const value = create(wkt.EnumValueDescriptorProtoSchema, { name: tokens.identifier() })
      this.#declare(`${declared.name}.${value.name}`)
      tokens.expect('=')
      value.number = tokens.integer(-maxEnumNumber - 1, maxEnumNumber)
      this.#trailingOptions((path) => this.#addOption(value, wkt.EnumValueOptionsSchema, path))
      declared.value.push(value)
    })
    if (declared.value.length === 0) throw tokens.error(`the enum "${declared.name}" has no values`)
    return declared
  }

  #service(): wkt.ServiceDescriptorProto {
    const tokens = this.#tokens
    const service = create(wkt.ServiceDescriptorProtoSchema, { name: this.#declare(tokens.identifier()) })
    this.#block(service, wkt.ServiceOptionsSchema, () => {
      tokens.expect('rpc')
      const method = create(wkt.MethodDescriptorProtoSchema, { name: tokens.identifier() })
      tokens.expect('(')
      if (tokens.skip('stream')) method.clientStreaming = true
      method.inputType = tokens.qualifiedName()
      for (const text of [')', 'returns', '(']) tokens.expect(text)
      if (tokens.skip('stream')) method.serverStreaming = true
      method.outputType = tokens.qualifiedName()
      tokens.expect(')')
      if (!tokens.skip(';')) this.#block(method, wkt.MethodOptionsSchema, () => tokens.expect('option'))
      service.method.push(method)
    })
    return service
  }
}

function setType(field: Field, name: string): void {
  const scalar = scalarTypes.get(name)
  if (scalar === undefined) field.typeName = name
  else field.type = scalar
}
