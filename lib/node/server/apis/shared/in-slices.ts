/** Builds the responses for the partitions of a request in slices, because a request may list thousands of them. */
import type { Turns } from '../../../../io/turns.ts'

/** An async response does most of its work after it has returned, where the clock cannot end the slice in time. */
const maxPromisesPerSlice = 100

/** The partitions of one topic in a request, and the function that responds for each of them. */
export interface TopicWork<Partition, Response> {
  readonly partitions: readonly Partition[]
  readonly respond: (partition: Partition) => Response | Promise<Response>
}

/** Returns the responses for each topic, in the order of the request. The partitions are handled concurrently. */
export async function respondInSlices<Topic, Partition, Response>(
  turns: Turns,
  api: { readonly name: string },
  topics: readonly Topic[],
  workOf: (topic: Topic) => TopicWork<Partition, Response>,
): Promise<Response[][]> {
  const started: (Response | Promise<Response>)[][] = []
  let promises = 0
  for (const topic of topics) {
    const { partitions, respond } = workOf(topic)
    const responses: (Response | Promise<Response>)[] = []
    started.push(responses)
    for (const partition of partitions) {
      if (promises === maxPromisesPerSlice || !turns.mayRun(api.name)) {
        await turns.next(api.name)
        promises = 0
      }
      const response = respond(partition)
      responses.push(response)
      if (!(response instanceof Promise)) continue
      promises++
      // A response that fails while later partitions are still starting must not be an unhandled rejection.
      response.catch(() => undefined)
    }
  }
  return Promise.all(started.map((responses) => Promise.all(responses)))
}

/** Like `respondInSlices`, for a flat list of items, such as groups. */
export async function mapInSlices<Item, Response>(
  turns: Turns,
  api: { readonly name: string },
  items: readonly Item[],
  respond: (item: Item) => Response | Promise<Response>,
): Promise<Response[]> {
  const [responses = []] = await respondInSlices(turns, api, [items], (partitions) => ({ partitions, respond }))
  return responses
}
