/**
 * InterceptRequests (10030), version 0, a Samsa extension: observes and holds the requests of other clients. The first
 * request of a connection starts a session, which lasts until the connection closes.
 */
import { api, array, bool, int16, int32, int64, listOf, string } from '../schema.ts'

export const interceptRequests = api(10030, 'InterceptRequests', '0', '0+', {
  request: {
    /** The breakpoints at which requests are held from now on, such as `after-produce`. */
    breakpoints: listOf('0+', string),
    /** Whether requests that are not held are also reported. */
    isTracing: bool('0+'),
    /** The held requests to release. A request continues unless it is dropped or has an error. */
    releases: array('0+', { holdId: int64('0+'), isDropped: bool('0+'), errorCode: int16('0+') }),
    /** How long to wait for a request to report. The next request of the session also ends the wait. */
    maxWaitMs: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+' }),
    /** Whether requests were omitted, because the session did not collect them in time. */
    isIncomplete: bool('0+'),
    requests: array('0+', {
      /** The id with which to release the request, or 0 if it is not held. */
      holdId: int64('0+'),
      breakpoint: string('0+'),
      api: string('0+'),
      clientId: string('0+', { nullable: '0+' }),
      groupId: string('0+', { nullable: '0+' }),
      memberId: string('0+', { nullable: '0+' }),
      transactionalId: string('0+', { nullable: '0+' }),
      acks: int16('0+'),
      partitions: array('0+', {
        topic: string('0+'),
        partition: int32('0+'),
        offset: int64('0+'),
        delivered: int64('0+'),
      }),
    }),
  },
})
