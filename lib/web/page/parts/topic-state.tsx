/** The replication state of a topic. */
import type { AffectedTopic } from '../../http/live/partition-health.ts'
import { Badge } from './badge.tsx'
import { count } from './text.ts'
import { useStore } from '../store.ts'

type Counts = Pick<AffectedTopic, 'name' | 'offline' | 'underReplicated'>

/** A badge with the number of the topic's partitions that have its worst problem. */
export function TopicState({ topic }: { readonly topic: Counts }) {
  const { picture } = useStore()
  if (topic.offline > 0) return <Badge tone="bad">{count(topic.offline)} offline</Badge>
  const underMinIsr = picture.health?.worst.find(({ name }) => name === topic.name)?.underMinIsr ?? 0
  if (underMinIsr > 0) return <Badge tone="bad">{count(underMinIsr)} below minimum</Badge>
  if (topic.underReplicated > 0) return <Badge tone="warn">{count(topic.underReplicated)} under-replicated</Badge>
  if (picture.assessment?.isCurrent === false) return <Badge>Last known: in sync</Badge>
  return <Badge tone="good">In sync</Badge>
}
