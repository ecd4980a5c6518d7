/** Deletion protection, a topic config that makes the cluster reject DeleteTopics and DeleteRecords. */

/** The name of the config. */
export const deletionProtectionConfig = 'samsa.deletion.protection'

/** Whether this value of the config enables the protection. */
export function isProtectedBy(value: string | null | undefined): boolean {
  return value?.trim().toLowerCase() === 'true'
}

/** Explains why a deletion was rejected, and how to lift the protection. */
export function deletionProtectionMessage(topic: string): string {
  return `Topic "${topic}" is protected from deletion. To lift the protection, set its config ${deletionProtectionConfig} to false, for example with "samsa config set topic ${topic} ${deletionProtectionConfig}=false".`
}
