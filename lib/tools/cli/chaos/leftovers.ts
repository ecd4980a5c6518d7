/** Reports the topics and groups that a load has left behind. */

/** Returns a sentence for each kind of resource. `selection` has the flags that select the cluster. */
export function leftoverNotes(topics: readonly string[], groups: readonly string[], selection: string): string[] {
  return [
    ...(topics.length === 0
      ? []
      : [`Topics of the load remain: "samsa topic delete ${topics.join(' ')}${selection}" deletes them.`]),
    ...(groups.length === 0
      ? []
      : [`Groups of the load remain: "samsa group delete ${groups.join(' ')}${selection}" deletes them.`]),
  ]
}
