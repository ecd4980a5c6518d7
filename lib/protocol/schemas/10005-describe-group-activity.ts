/**
 * DescribeGroupActivity (10005), version 0, a Samsa extension: returns the recent activity of a group's members and
 * clients. Each node tracks only the clients that connect to it, and only in memory.
 */
import { api, array, bool, int16, int32, int64, string } from '../schema.ts'
import { rejectionFields } from './10053-describe-clients.ts'

const client = {
  clientId: string('0+'),
  /** The client's address, with a leading slash as in DescribeGroups. */
  clientHost: string('0+'),
  agoMs: int64('0+'),
}

export const describeGroupActivity = api(10005, 'DescribeGroupActivity', '0', '0+', {
  request: {
    groupId: string('0+'),
    /** Clients whose fetches and denied requests to include, in addition to the members that the node knows. */
    clients: array('0+', { clientId: string('0+'), clientHost: string('0+') }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** Members that are not known to have left. `agoMs` is the time since their last request. */
    members: array('0+', { memberId: string('0+'), ...client, isConnected: bool('0+') }),
    /** Former members, oldest first. */
    ended: array('0+', {
      memberId: string('0+'),
      ...client,
      /** How long the membership lasted. */
      livedMs: int64('0+'),
      /** One of left, disconnected or expired. */
      how: string('0+'),
      /** The reason that the client gave for leaving. */
      reason: string('0+', { nullable: '0+' }),
    }),
    /** The time of each connection's latest fetch, and its position in each partition. */
    fetches: array('0+', {
      ...client,
      positions: array('0+', {
        topic: string('0+'),
        partition: int32('0+'),
        /** The offset of the first fetch. */
        offset: int64('0+'),
        /** The offset of the latest fetch. Nodes of version 0.1 send neither this field nor the following ones. */
        latestOffset: int64('0+', { tag: 0, default: -1 }),
        /** The time since the last fetch that included this partition. */
        agoMs: int64('0+', { tag: 1, default: 0 }),
        /** How many times in a row the connection has moved back to the same offset. */
        rewinds: int32('0+', { tag: 2, default: 0 }),
        rewoundAgoMs: int64('0+', { tag: 3, default: 0 }),
      }),
    }),
    /** Requests that ACLs denied. Returned only to users with the Describe permission on the cluster. */
    refusals: array('0+', {
      principal: string('0+'),
      ...client,
      operation: string('0+'),
      resourceType: string('0+'),
      resourceName: string('0+'),
    }),
    /** The other rejected requests, most recent first. Without that permission, their principals are empty. */
    rejections: array('0+', rejectionFields, { tag: 0 }),
    /** The users as which members have reached this node. It needs the same permission as `refusals`. */
    users: array('0+', { principal: string('0+') }, { tag: 1 }),
  },
})
