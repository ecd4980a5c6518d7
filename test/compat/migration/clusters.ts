/** Starts one Kafka node and three Samsa nodes. Each cluster has a listener for the mirror, with its own password. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startKafka } from '../../bench/apache-kafka.ts'
import { startSamsa } from '../../bench/clusters.ts'

const loginModule = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const common = {
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
  'group.initial.rebalance.delay.ms': '0',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
}

/** Returns the settings of a SASL listener, and writes the client config `NAME.properties`. */
async function saslListener(folder: string, name: string, nodes: number) {
  const addresses: string[] = []
  while (addresses.length < nodes) addresses.push(`127.0.0.1:${await freePort()}`)
  const lines = [
    `bootstrap.servers=${addresses.join()}`,
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    `sasl.jaas.config=${loginModule} username="${name}" password="${name}-secret";`,
  ]
  await writeFile(join(folder, `${name}.properties`), lines.join('\n'))
  return {
    listenerOf: (id: number) => `SASL_PLAINTEXT://${addresses[id - 1]}`,
    nodeConfigs: {
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${loginModule} user_${name}="${name}-secret";`,
      // The applications use the plaintext listener, because TransactionalMessageCopier takes no client config.
      'super.users': `User:ANONYMOUS;User:${name}`,
    },
  }
}

export async function startClusters(libs: string, folder: string) {
  const oneNode = {
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'group.streams.initial.rebalance.delay.ms': '0',
    'log.retention.ms': '-1',
  }
  const kafka = await startKafka(libs, 1, { ...common, ...oneNode }, await saslListener(folder, 'old', 1))
  const set = { ...common, 'default.replication.factor': '3', 'min.insync.replicas': '2' }
  const tls = await saslListener(folder, 'new', 3)
  return { kafka, samsa: await startSamsa({ name: 'Samsa', nodes: 3, program: 'bin/samsa.cjs', set, tls }) }
}
