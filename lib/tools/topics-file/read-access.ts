/** Reads the sections `acls`, `quotas` and `users` of topics files. No message contains a password. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { EntityQuotas } from '../../client/admin/quotas.ts'
import { type Acl, aclKey } from '../../common/acls.ts'
import { isRole } from '../access/acl-syntax.ts'
import type { DeclaredAccess, DeclaredUser } from '../access/declared-access.ts'
import { describeEntity, entityKey, limitWord } from '../access/quota-syntax.ts'
import { Failure, usageFailure } from '../common/failure.ts'
import { readText } from '../common/input.ts'
import { aclsOfEntry, aclWords, quotasOfEntry } from './access-entries.ts'
import type { AccessSection } from './parse.ts'
import type { FileError, YamlValue } from './yaml-tree.ts'

/** The inputs outside the files to which an entry can refer. */
export interface AccessSources {
  /** Derives the ACLs of a role from the arguments of `samsa acl allow USER to run …`. Throws Failure. */
  readRole(words: readonly string[]): Promise<readonly Omit<Acl, 'permission'>[]>
  readonly env: Readonly<Record<string, string | undefined>>
}

const passwordAdvice = 'Write "password: { env: NAME }" or "password: { file: PATH }".'

/** Collects the access of several files. */
export class AccessReader {
  readonly #sources: AccessSources
  #acls: Map<string, Acl> | undefined
  #quotas: Map<string, EntityQuotas> | undefined
  readonly #users = new Map<string, DeclaredUser>()

  constructor(sources: AccessSources) {
    this.#sources = sources
  }

  get declared(): DeclaredAccess {
    return {
      acls: this.#acls && [...this.#acls.values()],
      quotas: this.#quotas && [...this.#quotas.values()],
      users: [...this.#users.values()],
    }
  }

  /** Adds a section of `file`, and returns its errors. */
  async add({ name, value }: AccessSection, file: string): Promise<readonly FileError[]> {
    const errors: FileError[] = []
    const attempt = async (line: number, read: () => void | Promise<void>): Promise<void> => {
      try {
        await read()
      } catch (error) {
        if (!(error instanceof Failure)) throw error
        errors.push({ line, text: `${name}: ${[error.message, error.advice ?? []].flat().join(' ')}` })
      }
    }
    if (name === 'acls') this.#acls ??= new Map()
    if (name === 'quotas') this.#quotas ??= new Map()
    if (name === 'users' && value.kind === 'map')
      for (const [user, entry] of value.entries)
        await attempt(entry.line, () => this.#addUser(user, entry.value, dirname(file)))
    else if (name !== 'users' && value.kind === 'list')
      for (const item of value.items)
        await attempt(item.line, () => (name === 'acls' ? this.#addAcls(item, dirname(file)) : this.#addQuotas(item)))
    else if (value.kind !== 'none')
      errors.push({ line: value.line, text: `${name} must be followed by ${shapes[name]}.` })
    return errors
  }

  async #addAcls(entry: YamlValue, folder: string): Promise<void> {
    const line = entry.kind === 'text' ? aclWords(entry.text) : undefined
    if (line === undefined || !isRole(line.words)) {
      for (const acl of aclsOfEntry(entry)) this.#acls?.set(aclKey(acl), acl)
      return
    }
    for (const grant of await this.#sources.readRole(withPathIn(folder, line.words))) {
      const acl = { ...grant, permission: line.permission }
      this.#acls?.set(aclKey(acl), acl)
    }
  }

  #addQuotas(entry: YamlValue): void {
    const { entity, values } = quotasOfEntry(entry)
    const all = [...(this.#quotas?.get(entityKey(entity))?.values ?? []), ...values]
    const repeated = all.find(({ key }, index) => all.findIndex((other) => other.key === key) !== index)
    if (repeated !== undefined)
      throw usageFailure(
        `the limit "${limitWord(repeated.key)}" of "${describeEntity(entity)}" is declared twice; remove one.`,
      )
    this.#quotas?.set(entityKey(entity), { entity, values: all })
  }

  async #addUser(name: string, settings: YamlValue, folder: string): Promise<void> {
    if (name === '') throw usageFailure('the name of a user is empty.')
    if (this.#users.has(name)) throw usageFailure(`"${name}" is declared twice; remove one.`)
    const entries = settings.kind === 'map' ? settings.entries : undefined
    const [source, state] = [entries?.get('password')?.value, entries?.get('state')?.value]
    const keys = [...(entries?.keys() ?? [])]
    if (
      (entries === undefined && settings.kind !== 'none') ||
      keys.some((key) => key !== 'password' && key !== 'state')
    )
      throw usageFailure(`"${name}" can have only the keys "password" and "state".`, passwordAdvice)
    const stateText = state === undefined ? 'present' : state.kind === 'text' ? state.text : ''
    if (stateText !== 'present' && stateText !== 'absent')
      throw usageFailure(`the state of "${name}" is not valid.`, 'Write "absent" to delete the user, or "present".')
    const isAbsent = stateText === 'absent'
    const password =
      isAbsent || source === undefined ? undefined : await readPassword(name, source, folder, this.#sources)
    this.#users.set(name, { name, password, isAbsent })
  }
}

const shapes = {
  acls: 'a list, such as "- allow app to write orders"',
  quotas: 'a list, such as "- user app write 10MB"',
  users: 'names, such as "app: { password: { env: APP_PASSWORD } }"',
} as const

/** Makes the file of a role relative to the topics file. A missing file must not pass for an application's name. */
function withPathIn(folder: string, words: readonly string[]): readonly string[] {
  const [, , , kind, name] = words
  if (name === undefined || (kind !== 'stream' && kind !== 'connect')) return words
  const path = resolve(folder, name)
  if (!/\.([cm]?[jt]s|sql|json|properties|ya?ml)$/i.test(name)) return words
  if (!existsSync(path)) throw usageFailure(`file "${path}" does not exist.`)
  return words.with(4, path)
}

async function readPassword(user: string, source: YamlValue, folder: string, { env }: AccessSources): Promise<string> {
  const [first, ...others] = source.kind === 'map' ? source.entries : []
  const [kind, { value } = { value: undefined }] = first ?? []
  if (value?.kind !== 'text' || others.length > 0 || (kind !== 'file' && kind !== 'env'))
    throw usageFailure(`the password of "${user}" must come from a variable or a file.`, passwordAdvice)
  // A value that is no name may be the password itself, which a shell or a template has substituted.
  if (kind === 'env' && !/^[A-Z_][A-Z\d_]*$/.test(value.text) && env[value.text] === undefined)
    throw usageFailure(`the variable for the password of "${user}" is not set.`, 'Write only its name, without "$".')
  const password =
    kind === 'env' ? env[value.text] : (await readText(resolve(folder, value.text))).split(/\r?\n|\r/, 1)[0]
  if (password !== undefined && password !== '') return password
  const place =
    kind === 'env' ? `the variable ${value.text} is empty or not set` : `the first line of ${value.text} is empty`
  throw usageFailure(`"${user}" has no password: ${place}.`)
}
