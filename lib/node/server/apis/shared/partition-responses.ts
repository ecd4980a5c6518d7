/** Builds the responses for the partitions of a request in slices, because a request may list thousands of them. */
import { mapSteps, type Steps } from '../../../../common/steps.ts'
import type { Turns } from '../../../../io/turns.ts'

/** The partitions of one topic in a request, and the function that responds for each of them. */
export interface TopicWork<Partition, Response> {
  readonly partitions: readonly Partition[]
  readonly respond: (partition: Partition) => Response | Promise<Response>
}

/** Returns the responses for each topic, in the order of the request. All partitions may be in flight at once. */
export async function respondInSlices<Topic, Partition, Response>(
  turns: Turns,
  api: { readonly name: string },
  topics: readonly Topic[],
  workOf: (topic: Topic) => TopicWork<Partition, Response>,
): Promise<Response[][]> {
  function* start(): Steps<(Response | Promise<Response>)[][]> {
    const started: (Response | Promise<Response>)[][] = []
    for (const topic of topics) {
      const { partitions, respond } = workOf(topic)
      started.push(yield* mapSteps(partitions, (partition) => handled(respond(partition))))
    }
    return started
  }
  const started = await turns.complete(api.name, start())
  return Promise.all(started.map((responses) => Promise.all(responses)))
}

/** Keeps a response that fails while later partitions are still starting from being an unhandled rejection. */
function handled<T>(response: T): T {
  if (response instanceof Promise) response.catch(() => undefined)
  return response
}
