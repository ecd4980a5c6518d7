/**
 * DescribeEvents (10052), version 0, a Samsa extension. Returns the events of the committed metadata log, or its
 * records. Any node can serve it, and all nodes use the same offsets, so a client can continue on another one.
 *
 * A client gets only the events of the resources that it may describe. Records need ClusterAction, as in Kafka.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { type MetadataEvent, withPartitions } from '../../../common/metadata-events.ts'
import { forEachStep } from '../../../common/steps.ts'
import { Semaphore } from '../../../io/concurrency.ts'
import { delay } from '../../../io/delay.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { describeEvents } from '../../../protocol/schemas/10052-describe-events.ts'
import { readRecords } from '../../events/log-records.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, clusterResource, requireCluster } from '../security/authorization.ts'

type Request = RequestOf<typeof describeEvents>

const maxWaitMs: Millis = 30_000
/** A response ends with the range that exceeds this size. */
const responseBytes = 1 << 20
/** Bounds the memory for responses that are being built. */
const concurrentReads = 4

export function describeEventsApi(services: Services): ApiHandler {
  const { quorum, clusterId } = services
  const reads = new Semaphore(concurrentReads)
  return defineApi({
    schema: describeEvents,
    async handle(request, context) {
      if (request.wantsRecords) requireCluster(context, 'clusterAction')
      if (request.fromOffset < 0) throw new ApiError('INVALID_REQUEST', 'The offset must not be negative.')
      await waitForEntry(services, request, context.signal)
      const { endOffset } = quorum.image
      const page = await reads.run(() => readPage(services, request, context))
      const seesCluster = authorize(context, 'describe', clusterResource)
      return { errorCode: 0, clusterId, ...page, endOffset, hasController: quorum.leader !== undefined, seesCluster }
    },
    errorResponse: ({ fromOffset: nextOffset }, error, errorMessage) => {
      const empty = { events: Buffer.from('[]'), nextOffset, endOffset: -1, hasController: false, seesCluster: false }
      return { errorCode: errorCode(error), errorMessage, clusterId, ...empty }
    },
  })
}

async function waitForEntry({ quorum, clock }: Services, request: Request, closed: AbortSignal): Promise<void> {
  if (request.fromOffset < quorum.image.endOffset || request.maxWaitMs <= 0) return
  const arrival = new AbortController()
  const end = (): void => arrival.abort()
  const unsubscribe = quorum.subscribe((_, image) => image.endOffset > request.fromOffset && end())
  closed.addEventListener('abort', end)
  if (!closed.aborted) await delay(clock, Math.min(request.maxWaitMs, maxWaitMs), arrival.signal)
  closed.removeEventListener('abort', end)
  unsubscribe()
}

async function readPage(
  { quorum, metadataEvents, turns }: Services,
  { fromOffset: from, sinceMs, wantsRecords }: Request,
  context: RequestContext,
): Promise<{ readonly events: Buffer; readonly nextOffset: Offset }> {
  const ranges = wantsRecords
    ? readRecords(quorum.history(from), { from, endOffset: quorum.image.endOffset }, turns)
    : metadataEvents.read(from, sinceMs)
  const texts: string[] = []
  let [nextOffset, length] = [from, 0]
  const add = (event: MetadataEvent): void => {
    const shown = wantsRecords ? event : visiblePart(event, context)
    if (shown !== undefined) length += texts[texts.push(JSON.stringify(shown)) - 1]?.length ?? 0
  }
  for await (const { events, endOffset } of ranges) {
    // The client asks other nodes for the events of a gap.
    const isGap = events[0]?.kind === 'gap'
    if (isGap && nextOffset > from) break
    await turns.complete(describeEvents.name, forEachStep(events, add))
    nextOffset = endOffset
    if (isGap || length >= responseBytes || context.signal.aborted) break
  }
  return { events: Buffer.from(`[${texts.join()}]`), nextOffset }
}

/** Applies the permissions of the APIs that describe the same resources. An unknown kind stays hidden. */
function visiblePart(event: MetadataEvent, context: RequestContext): MetadataEvent | undefined {
  const seesTopic = (name: string): boolean => authorize(context, 'describe', { type: 'topic', name })
  const shownIf = (isAllowed: boolean): MetadataEvent | undefined => (isAllowed ? event : undefined)
  switch (event.kind) {
    case 'gap':
      return event
    case 'topic':
      return shownIf(seesTopic(event.topic))
    case 'leader':
    case 'isr':
    case 'reassignment':
      return withPartitions(event, ({ topic, partitions }) => (seesTopic(topic) ? partitions : []))
    case 'config': {
      const { resourceType: type, resourceName: name } = event
      return shownIf(authorize(context, 'describeConfigs', type === 'broker' ? clusterResource : { type, name }))
    }
    case 'quota':
      return shownIf(authorize(context, 'describeConfigs', clusterResource))
    case 'election':
    case 'voters':
    case 'node':
    case 'acl':
    case 'user':
    case 'feature':
      return shownIf(authorize(context, 'describe', clusterResource))
    default:
      return undefined
  }
}
