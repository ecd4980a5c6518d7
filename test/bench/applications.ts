/** The workloads of typical services, which wait for each operation. They use the Java client with `linger.ms=0`. */
import { createTopicOn, deleteTopicOn } from './target.ts'
import { newTopicName, withCpu, type Workload, type WorkloadSettings } from './workloads.ts'

const partitions = 12
const applications = {
  services: { title: 'write, receive and commit, in 6 services', instances: 6, minJvmWarmUpSeconds: 300 },
  transactions: { title: 'transactions on 3 partitions and an offset', instances: 6, minJvmWarmUpSeconds: 300 },
  'flushed-writes': { title: 'flushed writes from 12 producers', instances: 12, configs: { 'flush.messages': '1' } },
  topics: { title: 'create and delete a topic', instances: 1 },
}

function application(kind: string, { javaApplications: java, seconds }: WorkloadSettings): Workload {
  const { title, instances, configs, minJvmWarmUpSeconds } = applications[kind]
  return {
    title: `${title} (Java client)`,
    minJvmWarmUpSeconds,
    async prepare(target) {
      const topic = newTopicName()
      await createTopicOn(target, topic, partitions, configs)
      await java.run('open', topic, kind, target.addresses.join(','), instances)
      return {
        async run() {
          const [done, cpu] = await withCpu(target, () => java.run('run', topic, seconds))
          const cost = (cpu * 1e6) / done.operations
          return { cost, results: { 'operations/s': done.operations / done.seconds, 'CPU µs/operation': cost } }
        },
        end: () => java.run('close', topic).then(() => deleteTopicOn(target, topic)),
      }
    },
  }
}

/** The workloads by their names in `--only`. */
export const applicationWorkloads = Object.fromEntries(
  Object.keys(applications).map((kind) => [kind, (settings: WorkloadSettings) => application(kind, settings)]),
)
