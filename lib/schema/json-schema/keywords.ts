/** Checks that the keywords of a JSON Schema have values of the right kind. */
import { isArray, isObject, type Json, quoteJson } from '../../values/json-tree.ts'
import { JsonNumber } from '../../values/json.ts'
import { SchemaError } from '../errors.ts'
import { unicodePattern } from './patterns.ts'

const typeNames: readonly Json[] = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object']
const subschemaKeywords = new Set(
  'additionalItems additionalProperties contains else if items not propertyNames then unevaluatedItems unevaluatedProperties'.split(
    ' ',
  ),
)
const listKeywords = new Set(['allOf', 'anyOf', 'oneOf', 'prefixItems'])
const mapKeywords = new Set(['$defs', 'definitions', 'dependentSchemas', 'patternProperties', 'properties'])
const numberKeyword = /^(?:(?:min|max)(?:imum|Length|Items|Properties|Contains)|multipleOf)$/

/** The limit on the total length of the URIs of all subschemas, which are the keys of the validator's index. */
const maxIndexLength = 20_000_000

/** Returns the subschemas in the value of a keyword by their positions, or undefined if the keyword has none. */
export function subschemasOf(keyword: string, value: unknown): Map<string, unknown> | undefined {
  const isCollection = listKeywords.has(keyword) || mapKeywords.has(keyword) || keyword === 'dependencies'
  if (isCollection || (keyword === 'items' && Array.isArray(value))) return new Map(Object.entries(value ?? {}))
  return subschemaKeywords.has(keyword) ? new Map([['', value]]) : undefined
}

/**
 * Checks the total length of the subschemas' URIs against `maxIndexLength`. Each URI repeats all enclosing keys and
 * ids, so the total can far exceed the size of the schema. Throws SchemaError.
 */
export function checkIndexSize(schema: Json): void {
  let total = 0
  const visit = (value: Json, length: number): void => {
    if (typeof value !== 'boolean' && !isObject(value) && !isArray(value)) return
    const id = isObject(value) ? (value.get('$id') ?? value.get('id')) : undefined
    const own = length + (typeof id === 'string' ? id.length : 0)
    if ((total += own) > maxIndexLength) throw new SchemaError('The schema has too many subschemas with long paths.')
    if (typeof value !== 'boolean')
      for (const [key, member] of value.entries()) visit(member, own + String(key).length + 1)
  }
  visit(schema, 0)
}

/** Checks a schema and its subschemas. Throws SchemaError. */
export function checkKeywords(schema: Json, pointer = '#'): void {
  if (typeof schema === 'boolean') return
  if (!isObject(schema)) throw invalid(pointer, 'a schema, which is an object or a boolean', schema)
  for (const [keyword, value] of schema) {
    const at = `${pointer}/${keyword}`
    if (listKeywords.has(keyword) || (keyword === 'items' && isArray(value))) {
      if (!isArray(value)) throw invalid(at, 'an array of schemas', value)
      value.forEach((item, index) => checkKeywords(item, `${at}/${index}`))
    } else if (mapKeywords.has(keyword)) {
      if (!isObject(value)) throw invalid(at, 'an object', value)
      for (const [name, member] of value) checkKeywords(member, `${at}/${name}`)
    } else if (subschemaKeywords.has(keyword)) checkKeywords(value, at)
    else {
      const expected = unmetExpectation(keyword, value)
      if (expected !== undefined) throw invalid(at, expected, value)
    }
  }
}

function unmetExpectation(keyword: string, value: Json): string | undefined {
  switch (keyword) {
    case 'type':
      return (isArray(value) ? value : [value]).every((name) => typeNames.includes(name))
        ? undefined
        : 'null, boolean, integer, number, string, array or object'
    case 'required':
      return isNameList(value) ? undefined : 'an array of property names'
    case 'dependencies':
    case 'dependentRequired':
      return isObject(value) && [...value.values()].every((item) => isNameList(item) || isSchema(item))
        ? undefined
        : 'an object with property names or schemas'
    case 'enum':
      return isArray(value) ? undefined : 'an array'
    case '$ref':
      return typeof value === 'string' ? undefined : 'a string'
    case 'pattern':
      return typeof value === 'string' && isRegularExpression(value) ? undefined : 'a regular expression'
    default:
      return numberKeyword.test(keyword) && !(value instanceof JsonNumber) ? 'a number' : undefined
  }
}

function isNameList(value: Json): boolean {
  return isArray(value) && value.every((name) => typeof name === 'string')
}

function isSchema(value: Json): boolean {
  if (!isObject(value)) return typeof value === 'boolean'
  checkKeywords(value)
  return true
}

/** Checks the syntax of a pattern without running it. Inline flags are accepted anywhere, as in Java clients. */
function isRegularExpression(pattern: string): boolean {
  try {
    RegExp(unicodePattern(pattern).replace(/\(\?[a-zA-Z-]+(?:\)|(?=:))/g, (flags) => (flags.endsWith(')') ? '' : '(?')))
    return true
  } catch {
    return false
  }
}

function invalid(pointer: string, expected: string, value: Json): SchemaError {
  return new SchemaError(`"${pointer}" must be ${expected}, but is ${quoteJson(value)}.`)
}
