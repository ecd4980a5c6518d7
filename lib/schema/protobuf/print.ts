/**
 * Prints a linked descriptor as .proto text. Messages keep their positions, because records refer to them by index.
 * The text depends only on the descriptor, so a schema has the same text whether it came as text or as a descriptor.
 */
import { type DescMessage, isFieldSet, type Registry } from '@bufbuild/protobuf'
import * as wkt from '@bufbuild/protobuf/wkt'
import { SchemaError } from '../errors.ts'
import { defaultJsonName, maxEnumNumber, maxFieldNumber, packageScope, scalarName, type Symbols } from './names.ts'
import { type Options, optionTexts } from './options.ts'
import { stringLiteral } from './tokens.ts'

/** A file whose type names and options are resolved. */
export interface LinkedFile {
  readonly proto: wkt.FileDescriptorProto
  readonly symbols: Symbols
  readonly registry: Registry
}

type Field = wkt.FieldDescriptorProto
type Form = 'canonical' | 'normalized'
const fieldParts = wkt.FieldDescriptorProtoSchema.field

/**
 * How the entry types of maps are printed: as `message` declarations where the index of a later message depends on
 * them, or always as `map<…>`.
 */
type MapStyle = 'positional' | 'inline'

/** Prints a file. The normalized form sorts imports, options, fields and enum values, and has full type names. */
export function printProto(file: LinkedFile, form: Form, maps: MapStyle = 'positional'): string {
  return new ProtoPrinter(file, form, maps).file()
}

/** Whether one of a message's nested types that `isImplicit` selects is followed by another kind of type. */
export function hasMessageAfter(
  { nestedType }: wkt.DescriptorProto,
  isImplicit: (type: wkt.DescriptorProto) => boolean,
): boolean {
  const first = nestedType.findIndex(isImplicit)
  return first >= 0 && !nestedType.slice(first).every(isImplicit)
}

function isGroup({ type }: Field): boolean {
  return type === wkt.FieldDescriptorProto_Type.GROUP
}

function block(header: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [`${header} {}`] : [`${header} {`, ...lines.map((line) => `  ${line}`), '}']
}

function rangeText(start: number, last: number, max: number): string {
  return start === last ? String(start) : `${start} to ${last === max ? 'max' : last}`
}

function oneofIndexOf(field: Field): number | undefined {
  return isFieldSet(field, fieldParts.oneofIndex) && !field.proto3Optional ? field.oneofIndex : undefined
}

class ProtoPrinter {
  readonly #file: LinkedFile
  readonly #isNormalized: boolean
  readonly #maps: MapStyle

  constructor(file: LinkedFile, form: Form, maps: MapStyle) {
    this.#maps = maps
    this.#file = file
    this.#isNormalized = form === 'normalized'
  }

  file(): string {
    const { proto } = this.#file
    const scope = packageScope(proto)
    const syntax =
      proto.syntax === 'editions'
        ? `edition = "${wkt.Edition[proto.edition].slice(-4)}";`
        : `syntax = "${proto.syntax || 'proto2'}";`
    const publicImports = new Set(proto.publicDependency)
    const imports = proto.dependency.map(
      (path, index) => `import ${publicImports.has(index) ? 'public ' : ''}${stringLiteral(path)};`,
    )
    const sections = [
      [syntax, ...(proto.package === '' ? [] : [`package ${proto.package};`])],
      this.#sorted(imports),
      this.#optionLines(wkt.FileOptionsSchema, proto.options),
      [
        ...proto.messageType.flatMap((message) => this.#message(message, scope)),
        ...proto.enumType.flatMap((declared) => this.#enum(declared)),
      ],
      this.#extensions(proto.extension, scope),
      proto.service.flatMap((service) => this.#service(service, scope)),
    ]
    return `${sections.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n')}\n`
  }

  #sorted(lines: string[]): string[] {
    return this.#isNormalized ? lines.toSorted() : lines
  }

  #optionLines(schema: DescMessage, options: Options | undefined): string[] {
    return this.#sorted(optionTexts(schema, options, this.#file.registry)).map((option) => `option ${option};`)
  }

  #bracketed(schema: DescMessage, options: Options | undefined, builtIn: readonly string[] = []): string {
    const all = [...builtIn, ...this.#sorted(optionTexts(schema, options, this.#file.registry))]
    return all.length === 0 ? '' : ` [${all.join(', ')}]`
  }

  #typeName(fullName: string, scope: string): string {
    return this.#isNormalized ? fullName : this.#file.symbols.usualName(fullName, scope, this.#file.proto)
  }

  #type(field: Field | undefined, scope: string): string {
    if (field === undefined) return ''
    return field.typeName === '' ? scalarName(field.type) : this.#typeName(field.typeName, scope)
  }

  #message(message: wkt.DescriptorProto, outer: string, header = `message ${message.name}`): string[] {
    const scope = `${outer}.${message.name}`
    const ranges = (list: readonly { start: number; end: number }[]): string[] =>
      list.map(({ start, end }) => rangeText(start, end - 1, maxFieldNumber))
    return block(header, [
      ...this.#optionLines(wkt.MessageOptionsSchema, message.options),
      ...this.#reserved(ranges(message.reservedRange), message.reservedName),
      ...this.#members(message, scope),
      ...message.enumType.flatMap((declared) => this.#enum(declared)),
      ...ranges(message.extensionRange).map((range) => `extensions ${range};`),
      ...this.#extensions(message.extension, scope),
    ])
  }

  /** Prints fields and nested messages. A map field declares a nested message, so their relative order matters. */
  #members(message: wkt.DescriptorProto, scope: string): string[] {
    const { nestedType } = message
    const fields = this.#isNormalized ? message.field.toSorted((a, b) => a.number - b.number) : message.field
    const entries = this.#implicitTypes(message, scope)
    const isEntry = ({ name }: wkt.DescriptorProto): boolean => entries.has(`${scope}.${name}`)
    const declaration = (field: Field, type: string): string[] => {
      const group = isGroup(field) ? entries.get(field.typeName) : undefined
      if (group === undefined) return [this.#field(field, type + this.#type(field, scope))]
      const options = this.#bracketed(wkt.FieldOptionsSchema, field.options)
      return this.#message(group, scope, `${type}group ${group.name} = ${field.number}${options}`)
    }
    const oneofs = new Map<number, Field[]>()
    for (const field of fields) {
      const index = oneofIndexOf(field)
      if (index !== undefined)
        oneofs
          .set(index, oneofs.get(index) ?? [])
          .get(index)
          ?.push(field)
    }
    let printed = 0
    const untilNextEntry = (): string[] => {
      const start = printed
      while (printed < nestedType.length && !isEntry(nestedType[printed] as wkt.DescriptorProto)) printed++
      return nestedType.slice(start, printed++).flatMap((nested) => this.#message(nested, scope))
    }
    const lines = fields.flatMap((field) => {
      const entry = entries.get(field.typeName)
      if (entry !== undefined && !isGroup(field)) {
        const type = `map<${this.#type(entry.field[0], scope)}, ${this.#type(entry.field[1], scope)}>`
        return [...untilNextEntry(), this.#field(field, type)]
      }
      const members = oneofs.get(oneofIndexOf(field) ?? -1)
      if (members === undefined) return declaration(field, this.#label(field))
      if (members[0] !== field) return []
      return this.#oneof(
        message.oneofDecl[field.oneofIndex],
        members.flatMap((member) => declaration(member, '')),
      )
    })
    return [...lines, ...untilNextEntry()]
  }

  /** Returns the nested types that are printed as part of a map or a group, by their full names. */
  #implicitTypes(message: wkt.DescriptorProto, scope: string): Map<string, wkt.DescriptorProto> {
    const users = new Set(message.field.map(({ typeName }) => typeName))
    const groups = new Set(message.field.filter(isGroup).map(({ typeName }) => typeName))
    const isGroupType = ({ name }: wkt.DescriptorProto): boolean => groups.has(`${scope}.${name}`)
    const isImplicit = (type: wkt.DescriptorProto): boolean =>
      isGroupType(type) || (type.options?.mapEntry === true && users.has(`${scope}.${type.name}`))
    const isPositional = this.#maps === 'positional' && hasMessageAfter(message, isImplicit)
    if (isPositional && hasMessageAfter(message, isGroupType))
      throw new SchemaError(`Declare the nested messages and the maps of "${message.name}" before its groups.`)
    const types = message.nestedType.filter(isPositional ? isGroupType : isImplicit)
    return new Map(types.map((type) => [`${scope}.${type.name}`, type]))
  }

  #oneof(oneof: wkt.OneofDescriptorProto | undefined, fields: readonly string[]): string[] {
    return block(`oneof ${oneof?.name}`, [...this.#optionLines(wkt.OneofOptionsSchema, oneof?.options), ...fields])
  }

  #label(field: Field): string {
    const isProto2 = !['proto3', 'editions'].includes(this.#file.proto.syntax)
    const hasLabel = field.label !== wkt.FieldDescriptorProto_Label.OPTIONAL || field.proto3Optional || isProto2
    return hasLabel ? `${wkt.FieldDescriptorProto_Label[field.label].toLowerCase()} ` : ''
  }

  #field(field: Field, type: string): string {
    const { name, defaultValue, jsonName } = field
    const literal =
      type.endsWith('string') && field.typeName === ''
        ? stringLiteral(defaultValue)
        : field.type === wkt.FieldDescriptorProto_Type.BYTES
          ? `"${defaultValue}"`
          : defaultValue
    const builtIn = [
      ...(isFieldSet(field, fieldParts.defaultValue) ? [`default = ${literal}`] : []),
      ...(jsonName === defaultJsonName(name) ? [] : [`json_name = ${stringLiteral(jsonName)}`]),
    ]
    return `${type} ${name} = ${field.number}${this.#bracketed(wkt.FieldOptionsSchema, field.options, builtIn)};`
  }

  #reserved(ranges: string[], names: readonly string[]): string[] {
    const written = this.#file.proto.syntax === 'editions' ? [...names] : names.map(stringLiteral)
    return [ranges, written].flatMap((list) => (list.length === 0 ? [] : `reserved ${this.#sorted(list).join(', ')};`))
  }

  #enum(declared: wkt.EnumDescriptorProto): string[] {
    // The first value is the default, so it keeps its position.
    const others = declared.value.slice(1)
    if (this.#isNormalized) others.sort((a, b) => a.number - b.number)
    const ranges = declared.reservedRange.map(({ start, end }) => rangeText(start, end, maxEnumNumber))
    return block(`enum ${declared.name}`, [
      ...this.#optionLines(wkt.EnumOptionsSchema, declared.options),
      ...this.#reserved(ranges, declared.reservedName),
      ...[...declared.value.slice(0, 1), ...others].map(
        ({ name, number, options }) => `${name} = ${number}${this.#bracketed(wkt.EnumValueOptionsSchema, options)};`,
      ),
    ])
  }

  #extensions(fields: readonly Field[], scope: string): string[] {
    return fields.flatMap((field) =>
      block(`extend ${this.#typeName(field.extendee, scope)}`, [
        this.#field(field, this.#label(field) + this.#type(field, scope)),
      ]),
    )
  }

  #service(service: wkt.ServiceDescriptorProto, scope: string): string[] {
    const argument = (isStream: boolean, type: string): string =>
      `(${isStream ? 'stream ' : ''}${this.#typeName(type, scope)})`
    return block(`service ${service.name}`, [
      ...this.#optionLines(wkt.ServiceOptionsSchema, service.options),
      ...service.method.flatMap((method) => {
        const header = `rpc ${method.name} ${argument(method.clientStreaming, method.inputType)} returns ${argument(method.serverStreaming, method.outputType)}`
        const options = this.#optionLines(wkt.MethodOptionsSchema, method.options)
        return options.length === 0 ? `${header};` : block(header, options)
      }),
    ])
  }
}
