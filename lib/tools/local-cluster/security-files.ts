/** The files of a secure cluster, which only their owner can read, and the node configs that refer to them. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { quoteJaas } from '../../config/jaas.ts'
import { systemCode } from '../common/failure.ts'
import { securityPath } from './cluster-files.ts'
import type { NodeState } from './cluster-state.ts'

/** The superuser that `samsa` commands authenticate as. */
export const adminUser = 'admin'
/** The user for applications. */
export const appUser = 'app'

/** The subject of every node certificate. Nodes use it to authenticate each other. */
export const nodeSubject = 'CN=samsa-node'

/** A certificate that expires in fewer days than this should be renewed. */
export const renewalDays = 30

/** Path of the CA certificate, which clients must trust. */
export const authorityPath = (dir: string): string => join(securityPath(dir), 'ca.pem')
/** Path of a node's certificate and private key. */
export const nodeKeyPath = (dir: string, id: number): string => join(securityPath(dir), `node-${id}.pem`)
/** Path of the initial users and ACLs of a new cluster. */
export const initialRecordsPath = (dir: string): string => join(securityPath(dir), 'initial-records.json')
/** Path of the admin's password, which exists only while lost credentials are being replaced. */
export const passwordResetPath = (dir: string): string => join(securityPath(dir), 'password-reset')

/** The certificate of a node; undefined if there is none. */
export function certificateOf(dir: string, id: number): X509Certificate | undefined {
  try {
    return new X509Certificate(readFileSync(nodeKeyPath(dir, id)))
  } catch {
    return undefined
  }
}

/** Returns the days until a node's certificate expires, or null if it has no certificate. */
export function certificateDays(dir: string, id: number): number | null {
  const certificate = certificateOf(dir, id)
  return certificate === undefined ? null : daysLeft(certificate)
}

/** Returns the days until the certificate expires. The result is negative if it has expired. */
export function daysLeft(certificate: X509Certificate): number {
  return Math.floor((Date.parse(certificate.validTo) - Date.now()) / (24 * 60 * 60 * 1000))
}

/** Returns the security configs of a node, except for its listeners. */
export function securityConfigs(dir: string, node: NodeState): readonly (readonly [string, string])[] {
  const initial = node.wasReady ? undefined : readSyncIfExists(initialRecordsPath(dir))
  return [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.location', nodeKeyPath(dir, node.id)],
    ['ssl.truststore.type', 'PEM'],
    ['ssl.truststore.location', authorityPath(dir)],
    ['authorizer.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'],
    ['super.users', `User:${adminUser}`],
    ['samsa.peer.principals', `User:${nodeSubject}`],
    ...(initial === undefined ? [] : [['samsa.initial.security', initial] as const]),
  ]
}

/** Returns the configs that let the admin authenticate while lost credentials are being replaced. */
export function passwordResetConfigs(dir: string): readonly (readonly [string, string])[] {
  const password = readSyncIfExists(passwordResetPath(dir))
  if (password === undefined) return []
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule'
  return [
    ['sasl.enabled.mechanisms', 'PLAIN'],
    ['listener.name.sasl_ssl.plain.sasl.jaas.config', `${module} required user_${adminUser}=${quoteJaas(password)};`],
  ]
}

function readSyncIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined
    throw error
  }
}
