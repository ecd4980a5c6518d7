/** Rebuilds the state of a cluster from its events, in the form that `samsa events --json` prints. */
import { deepStrictEqual } from 'node:assert'

const sorted = (ids) => ids.toSorted((a, b) => a - b)

/** The fields of a partition that the events must reproduce. The order of the ISR has no meaning. */
export const rolesOf = ({ leader, replicas, isr }) => ({ leader, replicas, isr: sorted(isr) })

/** Returns the partitions of each topic, and the configs. Throws if an event contradicts the ones before it. */
export function replayEvents(events) {
  const [topics, configs] = [new Map(), new Map()]
  for (const event of events) {
    deepStrictEqual(event.kind === 'gap', false, 'the history is complete')
    if (event.kind === 'topic' && event.change === 'created') topics.set(event.topic, [])
    if (event.kind === 'topic' && event.change === 'deleted') {
      topics.delete(event.topic)
      for (const key of configs.keys()) if (key.startsWith(`topic/${event.topic} `)) configs.delete(key)
    }
    for (const { topic, partition, before, after } of event.partitions ?? []) {
      deepStrictEqual(before && rolesOf(before), topics.get(topic)[partition] ?? null, `the state before ${event.text}`)
      topics.get(topic)[partition] = rolesOf(after)
    }
    if (event.kind !== 'config') continue
    const key = `${event.resourceType}/${event.resourceName} ${event.name}`
    deepStrictEqual(event.oldValue, configs.get(key) ?? null, `the value before ${event.text}`)
    if (event.value === null) configs.delete(key)
    else configs.set(key, event.value)
  }
  return { topics: Object.fromEntries(topics), configs: Object.fromEntries(configs) }
}
