/** TLS between clients and nodes. Each node gets a second client listener, and replication stays unencrypted. */
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { escapeProperty } from '../../lib/config/parse.ts'
import { temporaryDirectory } from '../storage/stores.ts'
import { Authority } from '../support/certificates.ts'
import type { LoadClient } from './load-client.ts'
import type { Workload, WorkloadSettings } from './workloads.ts'

/** Creates a certificate, and chooses the ports for one cluster. Samsa and Kafka accept the same configs. */
export async function prepareTlsListeners(nodes: number) {
  const authority = await Authority.create(temporaryDirectory())
  const addresses: string[] = []
  while (addresses.length < nodes) addresses.push(`127.0.0.1:${await freePort()}`)
  return {
    addresses,
    listenerOf: (id: number) => `SSL://${addresses[id - 1]}`,
    nodeConfigs: {
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': escapeProperty(await authority.sign('/CN=node', 'node')),
    },
    clientSettings: { 'security.protocol': 'SSL', 'ssl.ca.location': authority.path },
  }
}

export type TlsListeners = Awaited<ReturnType<typeof prepareTlsListeners>>

/** Makes a workload write its records through the TLS listeners. */
export function overTls(create: (settings: WorkloadSettings) => Workload): (settings: WorkloadSettings) => Workload {
  return (settings) => {
    const { client } = settings
    const secure: LoadClient = {
      ...client,
      name: `${client.name}, TLS`,
      write: (target, ...rest) => client.write({ ...target, ...target.tls }, ...rest),
      writeOneAtATime: (target, ...rest) => client.writeOneAtATime({ ...target, ...target.tls }, ...rest),
    }
    return { ...create({ ...settings, client: secure }), minJvmWarmUpSeconds: 180 }
  }
}
