/** Tests the registry of APIs and its version ranges. */
import t from 'tap'
import { errorName } from '../../lib/common/errors.ts'
import { advertised, apiByKey, apis } from '../../lib/protocol/apis.ts'
import { inRange, versionRange } from '../../lib/protocol/schema.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'

t.test('the API registry is sorted by key and advertises the right versions', async (t) => {
  t.strictSame(
    apis.map((api) => api.key),
    apis.map((api) => api.key).sort((a, b) => a - b),
    'in the order of the keys',
  )
  for (const api of apis) t.equal(apiByKey(api.key), api)
  t.equal(apiByKey(4), undefined)
  t.equal(apiByKey(-1), undefined)
  const ranges = Object.fromEntries(apis.map((api) => [api.name, advertised(api)]))
  assertMatch(t, ranges, {
    Produce: { min: 0, max: 13 },
    Fetch: { min: 4, max: 18 },
    InitProducerId: { min: 0, max: 5 },
    ApiVersions: { min: 0, max: 5 },
  })
  t.equal(errorName(9999), 'UNKNOWN_SERVER_ERROR')
})

t.test('version ranges are parsed', async (t) => {
  t.strictSame(versionRange('3'), { min: 3, max: 3 })
  t.strictSame(versionRange('3-5'), { min: 3, max: 5 })
  t.strictSame(versionRange('3+'), { min: 3, max: Infinity })
  t.equal(inRange(versionRange('none'), 0), false)
  t.equal(inRange(undefined, 0), false)
  assertThrows(t, () => versionRange('3-'), TypeError)
})
