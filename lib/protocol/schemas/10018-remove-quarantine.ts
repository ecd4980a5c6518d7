/** RemoveQuarantine (10018), version 0, a Samsa extension: deletes quarantined logs of the receiving node. */
import { api, int16, int32, listOf, string } from '../schema.ts'

export const removeQuarantine = api(10018, 'RemoveQuarantine', '0', '0+', {
  /** The ids of quarantined logs, as DescribeQuarantine returns them. */
  request: { ids: listOf('0+', string) },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
  },
})
