/** Reads the data types of a database from its catalog. */
import type { PgClient } from '../pg.ts'
import { readJson } from './catalog.ts'
import type { TypeRef } from './pgoutput.ts'

/** A type that is not a domain. */
export interface PgType {
  /** The type's name, such as `int4`. */
  readonly name: string
  /** The OID of the element type if this is an array, otherwise 0. */
  readonly element: number
  /** The labels if this is an enum. */
  readonly labels: readonly string[] | null
}

/** A type as stored in the catalog. `base` is the base type of a domain, and 0 for other types. */
type CatalogType = PgType & TypeRef & { readonly base: number }

const unknown: PgType = { name: 'unknown', element: 0, labels: null }

/** Types keyed by OID. Only built-in types have the same OID in every database. */
export class TypeCatalog {
  readonly #types = new Map<number, CatalogType>()

  /** Loads the types. Row types are skipped, and are treated as text like every other unknown type. */
  async read(client: PgClient): Promise<void> {
    const types = await readJson<CatalogType>(
      client,
      `select t.oid::int8 as "typeId", t.typbasetype::int8 as base, t.typtypmod as modifier, t.typname as name, coalesce(e.oid::int8, 0) as element,
          (select json_agg(enumlabel order by enumsortorder) from pg_enum where enumtypid = t.oid) as labels
        from pg_type t left join pg_type e on e.oid = t.typelem and e.typarray = t.oid and t.typdelim = ','
        where t.typrelid = 0 and coalesce(e.typrelid, 0) = 0`,
    )
    for (const type of types) this.#types.set(type.typeId, type)
  }

  has({ typeId }: TypeRef): boolean {
    return this.#types.has(typeId)
  }

  /** Looks up a type, and resolves a domain to its base type. */
  resolve({ typeId, modifier }: TypeRef): PgType & TypeRef {
    const type = this.#types.get(typeId)
    return type === undefined || type.base === 0
      ? { ...(type ?? unknown), typeId, modifier }
      : this.resolve({ typeId: type.base, modifier: type.modifier })
  }
}
