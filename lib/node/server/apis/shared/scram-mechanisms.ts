/** The protocol codes of SCRAM mechanisms, and the keys that a server stores instead of a password. */
import type { ScramMechanism } from '../../../metadata/security-records.ts'
import { scramKeys } from '../../../../protocol/scram.ts'

/** SCRAM mechanisms by their code in the protocol. */
export const scramMechanisms: readonly (ScramMechanism | undefined)[] = [undefined, 'SCRAM-SHA-256', 'SCRAM-SHA-512']

/** The minimum and maximum iteration counts, as in Kafka. */
export const scramIterations = { min: 4096, max: 16384 } as const

/** Derives the keys that the metadata log stores, in base64, from a salted password. */
export function storedKeys(
  mechanism: ScramMechanism,
  saltedPassword: Uint8Array,
): { readonly storedKey: string; readonly serverKey: string } {
  const { storedKey, serverKey } = scramKeys(mechanism, saltedPassword)
  return { storedKey: storedKey.toString('base64'), serverKey: serverKey.toString('base64') }
}
