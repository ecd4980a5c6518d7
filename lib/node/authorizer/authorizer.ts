/** Authorizes operations by checking super users first, then ACLs, then the default for resources without ACLs. */
import type { Acl, AclOperation, AclResourceType } from '../../common/acls.ts'
import { AclIndex, type Requester, type Resource } from './acl-index.ts'
import { spellingsOf } from './principal-spellings.ts'

/** Decides whether a client is allowed to perform an operation. */
export interface Authorizer extends Pick<AuthorizerSettings, 'allowsWithoutAcls'> {
  isSuperUser(principal: string): boolean
  allows(requester: Requester, operation: AclOperation, resource: Resource): boolean
  /** Whether `operation` is allowed on at least one resource of the type, which need not exist. */
  allowsAny(requester: Requester, operation: AclOperation, type: AclResourceType): boolean
}

/** The settings of Kafka's StandardAuthorizer. */
export interface AuthorizerSettings {
  /** Principals that bypass all ACLs. */
  readonly superUsers: readonly string[]
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsWithoutAcls: boolean
}

/** A name that no resource has, which therefore matches only wildcard ACLs. */
const noName = '\u0000'

/** Implements the rules of Kafka's StandardAuthorizer, using the current result of `acls` for each decision. */
export class StandardAuthorizer implements Authorizer {
  readonly #superUsers: ReadonlySet<string>
  readonly allowsWithoutAcls: boolean
  readonly #acls: () => ReadonlyMap<string, Acl>
  #indexed: ReadonlyMap<string, Acl> | undefined
  #index = new AclIndex([])

  /** `acls` must return a new map after every change, because the index is rebuilt only then. */
  constructor({ superUsers, allowsWithoutAcls }: AuthorizerSettings, acls: () => ReadonlyMap<string, Acl>) {
    this.#superUsers = new Set(superUsers.flatMap(spellingsOf))
    this.allowsWithoutAcls = allowsWithoutAcls
    this.#acls = acls
  }

  isSuperUser(principal: string): boolean {
    return this.#superUsers.has(principal)
  }

  allows(requester: Requester, operation: AclOperation, resource: Resource): boolean {
    if (this.isSuperUser(requester.principal)) return true
    const verdict = this.#current().decide(requester, operation, resource)
    return verdict === 'allowed' || (verdict === 'noAcls' && this.allowsWithoutAcls)
  }

  allowsAny(requester: Requester, operation: AclOperation, type: AclResourceType): boolean {
    return (
      this.allows(requester, operation, { type, name: noName }) || this.#current().allowsAny(requester, operation, type)
    )
  }

  #current(): AclIndex {
    const acls = this.#acls()
    if (acls !== this.#indexed) {
      this.#indexed = acls
      this.#index = new AclIndex(acls.values())
    }
    return this.#index
  }
}
