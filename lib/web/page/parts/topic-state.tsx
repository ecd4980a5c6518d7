/** The replication state of a topic. */
import type { TopicSummary } from '../../http/api/topics.ts'
import { Badge } from './badge.tsx'
import { count } from './text.ts'
import { useStore } from '../store.ts'

/** A badge with the number of the topic's partitions that are offline or under-replicated. */
export function TopicState({ topic }: { readonly topic: Pick<TopicSummary, 'offline' | 'underReplicated'> }) {
  const { picture } = useStore()
  if (topic.offline > 0) return <Badge tone="bad">{count(topic.offline)} offline</Badge>
  if (topic.underReplicated > 0) return <Badge tone="warn">{count(topic.underReplicated)} under-replicated</Badge>
  if (picture.assessment?.isCurrent === false) return <Badge>Last known: in sync</Badge>
  return <Badge tone="good">In sync</Badge>
}
