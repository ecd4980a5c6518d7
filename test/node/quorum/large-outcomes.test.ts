/** A large response of the controller is encoded in several steps, with the same result. */
import t from 'tap'
import { complete } from '../../../lib/common/steps.ts'
import { decodeOutcome, encodeOutcome, encodeOutcomeInSteps } from '../../../lib/node/quorum/controller-codec.ts'
import { range } from '../../support/range.ts'

const acls = range(5000).map((index) => ({
  resourceType: 'topic',
  resourceName: `orders-${index}`,
  patternType: 'literal',
  principal: 'User:app',
  host: '*',
  operation: 'read',
  permission: 'allow',
}))
const outcome = { kind: 'answered', response: { deleted: [acls, [], acls.slice(1, 3)] }, endOffset: 7 }

t.test('the deleted ACLs of one filter take several steps', async (t) => {
  t.ok([...encodeOutcomeInSteps('deleteAcls', outcome)].length > 1)
  const bytes = Buffer.from(complete(encodeOutcomeInSteps('deleteAcls', outcome)))
  t.ok(bytes.equals(encodeOutcome('deleteAcls', outcome)))
  t.strictSame(decodeOutcome('deleteAcls', bytes).response.deleted[2], acls.slice(1, 3))
})
