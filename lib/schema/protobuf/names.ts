/** Resolves the type names in a Protobuf file by the language's scoping rules. */
import {
  type DescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProto_Type as FieldType,
  type FileDescriptorProto,
} from '@bufbuild/protobuf/wkt'
import { SchemaError } from '../errors.ts'

/** The highest field number. */
export const maxFieldNumber = 536_870_911
/** The highest value of an enum. */
export const maxEnumNumber = 2 ** 31 - 1

/** The scalar types by their names in .proto text. */
export const scalarTypes: ReadonlyMap<string, FieldType> = new Map(
  (
    [
      'DOUBLE',
      'FLOAT',
      'INT64',
      'UINT64',
      'INT32',
      'FIXED64',
      'FIXED32',
      'BOOL',
      'STRING',
      'BYTES',
      'UINT32',
      'SFIXED32',
      'SFIXED64',
      'SINT32',
      'SINT64',
    ] as const
  ).map((name) => [name.toLowerCase(), FieldType[name]]),
)

/** Returns the name of a scalar type. */
export function scalarName(type: FieldType): string {
  return FieldType[type].toLowerCase()
}

/** Returns the JSON name that protoc gives to a field. */
export function defaultJsonName(name: string): string {
  return name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase())
}

/** Returns the scope of a file's top-level declarations. Scopes and full names start with a dot. */
export function packageScope(file: FileDescriptorProto): string {
  return file.package === '' ? '' : `.${file.package}`
}

type SymbolKind = 'package' | 'message' | 'enum' | 'extension'

/** The declarations of a file and of its imports. */
export class Symbols {
  readonly #kinds = new Map<string, SymbolKind>()

  constructor(files: readonly FileDescriptorProto[]) {
    for (const file of files) {
      const scope = packageScope(file)
      for (let name = scope; name !== ''; name = parentOf(name)) this.#kinds.set(name, 'package')
      this.#add(scope, { ...file, nestedType: file.messageType })
    }
  }

  #add(
    scope: string,
    { nestedType, enumType, extension }: Pick<DescriptorProto, 'nestedType' | 'enumType' | 'extension'>,
  ): void {
    for (const { name } of enumType) this.#kinds.set(`${scope}.${name}`, 'enum')
    for (const { name } of extension) this.#kinds.set(`${scope}.${name}`, 'extension')
    for (const message of nestedType) {
      this.#kinds.set(`${scope}.${message.name}`, 'message')
      this.#add(`${scope}.${message.name}`, message)
    }
  }

  /** Returns the full name that `name` has in a scope. The innermost scope that declares its first part is used. */
  resolve(name: string, scope: string): string | undefined {
    if (name.startsWith('.')) return this.#kinds.has(name) ? name : undefined
    const [first] = name.split('.', 1)
    let owner = scope
    while (owner !== '' && !this.#kinds.has(`${owner}.${first}`)) owner = parentOf(owner)
    return this.#kinds.has(`${owner}.${name}`) ? `${owner}.${name}` : undefined
  }

  /** Returns the name that people write for a type: as short as possible in its own package, and otherwise in full. */
  usualName(fullName: string, scope: string, file: FileDescriptorProto): string {
    const parts = fullName.slice(1).split('.')
    const candidates = fullName.startsWith(`${packageScope(file)}.`)
      ? parts.map((_, index) => parts.slice(-index - 1).join('.'))
      : [parts.join('.')]
    return (
      candidates.find(
        (name) => !reservedWords.has(name.split('.', 1)[0] ?? '') && this.resolve(name, scope) === fullName,
      ) ?? fullName
    )
  }

  /** Replaces all type names in a file by full names, and sets the kind of each field's type. Throws SchemaError. */
  link(file: FileDescriptorProto): void {
    const scope = packageScope(file)
    for (const field of file.extension) this.#linkField(field, scope)
    for (const message of file.messageType) this.#linkMessage(message, `${scope}.${message.name}`)
    for (const method of file.service.flatMap((service) => service.method)) {
      method.inputType = this.#type(method.inputType, scope, method.name)
      method.outputType = this.#type(method.outputType, scope, method.name)
    }
  }

  #linkMessage(message: DescriptorProto, scope: string): void {
    for (const field of [...message.field, ...message.extension]) this.#linkField(field, scope)
    for (const nested of message.nestedType) this.#linkMessage(nested, `${scope}.${nested.name}`)
  }

  #linkField(field: FieldDescriptorProto, scope: string): void {
    const user = `${scope}.${field.name}`.slice(1)
    if (field.type === FieldType.GROUP && field.extendee !== '')
      throw new SchemaError(`The extension "${user}" is a group. Use a message instead.`)
    if (field.jsonName === '') field.jsonName = defaultJsonName(field.name)
    if (field.extendee !== '') field.extendee = this.#type(field.extendee, scope, user)
    if (field.typeName === '') return
    field.typeName = this.#type(field.typeName, scope, user)
    if (field.type !== FieldType.GROUP)
      field.type = this.#kinds.get(field.typeName) === 'enum' ? FieldType.ENUM : FieldType.MESSAGE
  }

  #type(name: string, scope: string, user: string): string {
    const fullName = this.resolve(name, scope) ?? ''
    const kind = this.#kinds.get(fullName)
    if (kind === 'message' || kind === 'enum') return fullName
    throw new SchemaError(`"${user}" has the unknown type "${name}". Define the type, or import its file.`)
  }
}

/** Words that have another meaning at the start of a field declaration. */
const reservedWords = new Set([
  ...scalarTypes.keys(),
  ...'enum extend extensions group map message oneof option optional repeated required reserved stream'.split(' '),
])

function parentOf(scope: string): string {
  return scope.slice(0, scope.lastIndexOf('.'))
}
