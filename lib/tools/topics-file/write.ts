/** Writes topics files. */
import { stringify } from 'yaml'
import { ownConfigs, type TopicState } from '../topic-changes/plan.ts'

/** Builds a topics file with each topic's partition count, replication factor and config overrides. */
export function topicsFile(states: Iterable<TopicState>) {
  const topics = [...states].sort((a, b) => (a.name < b.name ? -1 : 1)).map((state) => [state.name, declaration(state)])
  return { topics: Object.fromEntries(topics) as Readonly<Record<string, ReturnType<typeof declaration>>> }
}

function declaration(state: TopicState) {
  const { replicas } = state
  const configs = ownConfigs(state)
    .map(({ name, value }) => [name, value ?? ''] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  return {
    partitions: replicas.length,
    // The replication factor is omitted if it differs between partitions.
    ...(new Set(replicas).size === 1 ? { replicas: replicas[0] } : {}),
    ...(configs.length > 0 ? { config: Object.fromEntries(configs) } : {}),
  }
}

/** Serializes a topics file as YAML. */
export function topicsYaml(file: object): string {
  return stringify(file, (_, value: unknown) => (typeof value === 'string' ? plainValue(value) : value), {
    lineWidth: 0,
  })
}

/** Converts a string to a number or boolean, so that it is written without quotes, if no digits would change. */
function plainValue(text: string): string | number | bigint | boolean {
  if (text === 'true' || text === 'false') return text === 'true'
  if (/^-?\d+$/.test(text) && String(BigInt(text)) === text) return BigInt(text)
  return /^-?\d+\.\d+$/.test(text) && String(Number(text)) === text ? Number(text) : text
}
