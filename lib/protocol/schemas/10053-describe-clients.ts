/**
 * DescribeClients (10053), version 0, a Samsa extension: returns the clients that the receiving broker has seen, and
 * the last users of topics. A broker tracks them only in memory.
 */
import { api, array, bool, int16, int32, int64, listOf, string } from '../schema.ts'

const client = { clientId: string('0+'), host: string('0+'), principal: string('0+') }

/** The fields of a `ClientRejection`. */
export const rejectionFields = {
  ...client,
  reason: string('0+'),
  api: string('0+'),
  resourceType: string('0+'),
  resourceName: string('0+'),
  detail: string('0+'),
  count: int64('0+'),
  firstAgoMs: int64('0+'),
  agoMs: int64('0+'),
}

const user = { ...client, agoMs: int64('0+') }

export const describeClients = api(10053, 'DescribeClients', '0', '0+', {
  request: {
    includeClients: bool('0+', { default: false }),
    /** The topics whose users to return. */
    topics: listOf('0+', string),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The time for which the broker has observed its clients. The removal of any broker restarts it. */
    observedMs: int64('0+', { default: 0 }),
    /** The number of clients that the full table has evicted. */
    evicted: int64('0+', { default: 0 }),
    clients: array('0+', {
      ...user,
      software: string('0+'),
      /** The `acks` of the last Produce request, or -2 if there was none. */
      acks: int16('0+'),
      connections: int32('0+'),
      /** Some of the topics, among those that the caller may describe. */
      written: listOf('0+', string),
      read: listOf('0+', string),
      /** The last groups whose coordinator the client has looked for, among those that the caller may describe. */
      soughtGroups: listOf('0+', string),
      rejections: array('0+', rejectionFields),
    }),
    /** The requested topics that exist, and that the caller may describe. */
    topics: array('0+', {
      name: string('0+'),
      /** The time for which the broker has known the topic. */
      observedMs: int64('0+'),
      writers: array('0+', user),
      readers: array('0+', user),
    }),
  },
})
