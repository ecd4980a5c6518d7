/** Finds the topics and groups that a decoded request of any API names. */
import type { ApiSchema, FieldType } from './schema.ts'

/** The names of the fields that identify a topic or a group. A group's name is the `key` of FindCoordinator. */
const namingFields = { topic: /^(name|topic)/, group: /^(groups?(Ids?|Names)?|key|coordinatorKeys)$/ } as const

/** The kind of resource that a request names. */
export type NamedResource = keyof typeof namingFields

/** Returns whether a request, or a part of one, names a resource with one of these names or ids. */
export function namesResource(value: unknown, resource: NamedResource, names: readonly string[], field = ''): boolean {
  if (typeof value === 'string') return names.includes(value) && namingFields[resource].test(field)
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return false
  if (Array.isArray(value)) return value.some((item) => namesResource(item, resource, names, field))
  return Object.entries(value).some(([key, child]) => namesResource(child, resource, names, key))
}

/** Returns whether the requests of an API have a field that can name such a resource. */
export function canName({ request }: ApiSchema, resource: NamedResource): boolean {
  const search = (type: FieldType, field: string): boolean => {
    if (type.kind === 'array') return search(type.element, field)
    if (type.kind === 'struct') return Object.entries(type.fields).some(([key, child]) => search(child.type, key))
    return (type.kind === 'string' || type.kind === 'uuid') && namingFields[resource].test(field)
  }
  return search({ kind: 'struct', fields: request.fields }, '')
}
