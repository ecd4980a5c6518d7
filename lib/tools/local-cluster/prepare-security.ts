/** Creates the files of `samsa up --secure`: a CA, node certificates, and the initial users. */
import { randomBytes, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { scramCredentials } from '../../client/admin/users.ts'
import { type Acl, anyName } from '../../common/acls.ts'
import { parseAddress } from '../../common/address.ts'
import { systemCode } from '../common/failure.ts'
import { clientConfigPath, securityPath } from './cluster-files.ts'
import { type ClusterState, type NodeState, writeAtomically, isBlank } from './cluster-state.ts'
import { hostListeners } from './host-listeners.ts'
import type { KeyPair } from './certificates.ts'
import { javaSettings, withAuthority } from './client-settings.ts'
import {
  adminUser,
  appUser,
  authorityPath,
  certificateOf,
  daysLeft,
  initialRecordsPath,
  nodeKeyPath,
  passwordResetPath,
  renewalDays,
} from './security-files.ts'
import { restrictToOwner } from '../../platform/files.ts'
import { createDirectory } from '../../platform/durable-files.ts'

/** The initial permissions of the user `app`, which apply to all resources of their types. */
const appPermissions: readonly Pick<Acl, 'operation' | 'resourceType'>[] = [
  { operation: 'read', resourceType: 'topic' },
  { operation: 'write', resourceType: 'topic' },
  { operation: 'create', resourceType: 'topic' },
  { operation: 'read', resourceType: 'group' },
  { operation: 'write', resourceType: 'transactionalId' },
]

const authorityKeyPath = (dir: string): string => join(securityPath(dir), 'ca.key')

/** Generates a random password. */
export const newPassword = (): string => randomBytes(18).toString('base64url')

/** Writes a file that only its owner can read. Throws Failure. */
export const writePrivate = (path: string, text: string): Promise<void> => writeAtomically(path, text, 0o600)

/**
 * Creates any missing files, and renews certificates that expire soon, are not valid yet or do not cover an address.
 * Throws Failure.
 */
export async function prepareSecurity(state: ClusterState): Promise<void> {
  const { dir } = state
  const created = await createDirectory(securityPath(dir), 0o700)
  if (created !== undefined) await restrictToOwner(securityPath(dir))
  const authority = await renewedIfDue(dir, (await readAuthority(dir)) ?? (await newAuthority(state)))
  if ((await readIfExists(initialRecordsPath(dir))) === undefined) await createUsers(dir, authority.certificate)
  const nodes = state.nodes.filter((node) => !isUsable(certificateOf(dir, node.id), hostsOf(state, node)))
  await issue(state, nodes, authority)
}

/** Renews the CA of a cluster that was created ten years ago, or with a clock that was ahead. */
async function renewedIfDue(dir: string, authority: KeyPair): Promise<KeyPair> {
  if (isCurrent(new X509Certificate(authority.certificate))) return authority
  const renewed = await (await import('./certificates.ts')).renewAuthority(authority)
  // The client configs come first, so that an interrupted renewal is repeated.
  for (const name of (await readdir(securityPath(dir))).filter((name) => name.endsWith('.properties'))) {
    const path = join(securityPath(dir), name)
    await writePrivate(path, withAuthority(await readFile(path, 'utf8'), renewed.certificate))
  }
  await writePrivate(authorityPath(dir), renewed.certificate)
  return renewed
}

/** Whether files are empty because an earlier release had not flushed them, or their replacement was interrupted. */
export async function hasLostCredentials(dir: string): Promise<boolean> {
  const paths = [authorityKeyPath(dir), authorityPath(dir), clientConfigPath(dir, adminUser), initialRecordsPath(dir)]
  return existsSync(passwordResetPath(dir)) || (await Promise.all(paths.map(readIfExists))).some(isBlank)
}

/** Updates the password in the user's stored client config, if there is one. Throws Failure. */
export async function updateStoredPassword(dir: string, user: string, password: string): Promise<void> {
  const path = clientConfigPath(dir, user)
  const authority = await readIfExists(authorityPath(dir))
  if (authority !== undefined && (await readIfExists(path)) !== undefined)
    await writePrivate(path, javaSettings({ user, password, authority }))
}

/** Issues new certificates for all nodes, which reload them automatically. Throws Failure. */
export async function renewCertificates(state: ClusterState): Promise<void> {
  const authority = await readAuthority(state.dir)
  if (authority !== undefined) await issue(state, state.nodes, authority)
}

async function issue(state: ClusterState, nodes: readonly NodeState[], authority: KeyPair): Promise<void> {
  if (nodes.length === 0) return
  const { issueNodeCertificate } = await import('./certificates.ts')
  for (const node of nodes) {
    const { certificate, key } = await issueNodeCertificate(authority, hostsOf(state, node))
    await writePrivate(nodeKeyPath(state.dir, node.id), key + certificate)
  }
}

/** Returns the stored CA, or undefined if one of its files is missing. */
export async function readAuthority(dir: string): Promise<KeyPair | undefined> {
  const [certificate, key] = await Promise.all([authorityPath(dir), authorityKeyPath(dir)].map(readIfExists))
  return certificate === undefined || key === undefined ? undefined : { certificate, key }
}

/** Creates and stores a CA. Throws Failure. */
export async function newAuthority({ dir, clusterId }: ClusterState): Promise<KeyPair> {
  const { createAuthority } = await import('./certificates.ts')
  const authority = await createAuthority(`Samsa cluster ${clusterId}`)
  await writePrivate(authorityKeyPath(dir), authority.key)
  await writePrivate(authorityPath(dir), authority.certificate)
  return authority
}

/**
 * Creates the initial users and ACLs as metadata records. Plaintext passwords are stored only in the client configs.
 */
export async function createUsers(
  dir: string,
  authority: string,
  passwords: Readonly<Record<string, string>> = {},
): Promise<void> {
  const credentials = []
  for (const name of [adminUser, appUser]) {
    const password = passwords[name] ?? newPassword()
    await writePrivate(clientConfigPath(dir, name), javaSettings({ user: name, password, authority }))
    credentials.push(...scramCredentials({ name, password, salt: randomBytes(16) }))
  }
  const scope = { principal: `User:${appUser}`, host: anyName, patternType: 'literal', resourceName: anyName } as const
  const records = [
    ...credentials.map((credential) => ({ type: 'scramCredential', ...credential })),
    ...appPermissions.map((acl): Acl & { type: 'acl' } => ({ type: 'acl', permission: 'allow', ...scope, ...acl })),
  ]
  await writePrivate(initialRecordsPath(dir), JSON.stringify(records))
}

/** Names and addresses by which clients and other nodes reach the node. */
function hostsOf({ host, advertise }: ClusterState, node: NodeState): readonly string[] {
  const outside = node.port === null ? [] : hostListeners(host, node.port)
  const hosts = outside.flatMap(({ address }) => parseAddress(address)?.host ?? [])
  return [...new Set(['localhost', '127.0.0.1', '::1', node.host, hostname(), ...hosts, advertise ?? node.host])]
}

function isCurrent(certificate: X509Certificate): boolean {
  return daysLeft(certificate) >= renewalDays && Date.parse(certificate.validFrom) <= Date.now()
}

function isUsable(certificate: X509Certificate | undefined, hosts: readonly string[]): boolean {
  return (
    certificate !== undefined &&
    isCurrent(certificate) &&
    hosts.every((host) => (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined)
  )
}

async function readIfExists(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return undefined
    throw error
  })
}
