/** Describes ACL denials: which operation was denied on which resource, and the command that grants it. */
import type { AclOperation } from '../common/acls.ts'
import type { ErrorName } from '../common/errors.ts'
import { printable } from '../common/printable.ts'
import { shellWord } from '../common/shell-word.ts'
import type { Subject } from './subject.ts'

/** The description of an ACL denial on a known resource. */
export interface AclDenial {
  /** For example, `this user may not write to topic "orders".` Use `withUser` to insert the user's name. */
  readonly text: string
  /**
   * The command that grants the permission, such as `samsa acl allow USER to write orders`. It is undefined if no
   * command can name exactly this resource.
   */
  readonly command: string | undefined
}

interface DeniedAccess {
  readonly operation: AclOperation
  readonly resource: string
  /** The resource in the argument syntax of `samsa acl`, or undefined if that syntax cannot express it. */
  readonly words: string | undefined
}

/** Maps each authorization error to its resource. The default operation is the one that most requests need. */
const deniedAccessByError: Readonly<Partial<Record<ErrorName, (about: Subject) => DeniedAccess | undefined>>> = {
  TOPIC_AUTHORIZATION_FAILED: ({ topic, operation = 'describe' }) =>
    topic === undefined
      ? undefined
      : { operation, resource: `topic "${topic}"`, words: wordsOf(topic === 'cluster' ? 'topic ' : '', topic) },
  GROUP_AUTHORIZATION_FAILED: ({ group, operation = 'read' }) =>
    group === undefined ? undefined : { operation, resource: `group "${group}"`, words: wordsOf('group ', group) },
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: ({ transactionalId, operation = 'write' }) =>
    transactionalId === undefined
      ? undefined
      : {
          operation,
          resource: `transactional id "${transactionalId}"`,
          words: wordsOf('transactional-id ', transactionalId, wildcardRandomSuffix(transactionalId)),
        },
  CLUSTER_AUTHORIZATION_FAILED: ({ operation }) =>
    operation === undefined ? undefined : { operation, resource: 'the cluster', words: 'cluster' },
}

/** Describes an authorization error. Returns undefined for other errors, and if the resource is unknown. */
export function describeDenial(error: ErrorName, about: Subject): AclDenial | undefined {
  const denied = deniedAccessByError[error]?.(about)
  if (denied === undefined) return undefined
  const { operation, resource, words } = denied
  const verb = operation === 'write' ? 'write to' : wordOf(operation).replace('-', ' ')
  const what = /Configs$/.test(operation) ? `the configs of ${resource}` : resource
  return {
    text: `this user may not ${verb.replace(' configs', '')} ${printable(what)}.`,
    command: words === undefined ? undefined : `samsa acl allow USER to ${wordOf(operation)} ${words}`,
  }
}

/** Inserts the user's name into a message or command from `describeDenial`. */
export function withUser(text: string, user: string): string {
  return text
    .replace(/\bthis user may not\b/i, () => `user "${printable(user)}" may not`)
    .replace(/\ballow USER to\b/g, () => `allow ${wordsOf(user === 'everyone' ? 'User:' : '', user) ?? 'USER'} to`)
}

/** Converts an operation to its command-line form: `describeConfigs` becomes `describe-configs`. */
export function wordOf(operation: AclOperation): string {
  return operation.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/**
 * Formats a name, or a pattern for it, as arguments of `samsa acl`. A client may have chosen the name, so the result is
 * undefined if the command would read it as a wildcard or a flag, or if it cannot be printed as it is.
 */
function wordsOf(prefix: string, name: string, pattern = name): string | undefined {
  return /^$|^-|\*$/.test(name) || printable(name) !== name ? undefined : prefix + quoted(pattern)
}

/** Replaces a random suffix with `*`, because an application that generates ids needs one ACL for all of them. */
function wildcardRandomSuffix(id: string): string {
  return id.replace(/-([\w-]{22}|[0-9a-f]{8}-[0-9a-f-]{27})$/, '-*')
}

/** Quotes a word for the shell if necessary. Another client may have chosen it, so the shell must expand nothing. */
function quoted(word: string): string {
  const safe = shellWord(word)
  return safe === word || /[$`"\\!]/.test(word) ? safe : `"${word}"`
}
