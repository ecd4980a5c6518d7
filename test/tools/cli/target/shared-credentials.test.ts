/** Tests which credentials `samsa http` takes from a target. */
import t from 'tap'
import { connectTcp } from '../../../../lib/client/tcp.ts'
import { sharedCredentials } from '../../../../lib/tools/cli/http/shared-credentials.ts'
import { addressTarget, profileTarget } from '../../../../lib/tools/cli/target/resolve.ts'

const properties = {
  'security.protocol': 'SASL_SSL',
  'sasl.mechanism': 'PLAIN',
  'sasl.username': 'app',
  'sasl.password': 'p',
}
const profile = profileTarget({
  name: 'prod',
  bootstrap: '127.0.0.1:1',
  properties,
  registry: 'http://127.0.0.1:1',
  readOnly: false,
})
const variable = { ...profile, profile: undefined }

t.test('shares a password only if the command line names it', async (t) => {
  for (const [name, target, flags, hasTls, user] of [
    ['named profile', profile, { profile: 'prod' }, true, 'app'],
    ['current profile with --login', profile, { login: true }, true, undefined],
    ['variable', variable, {}, false, undefined],
    ['variable with --login', variable, { login: true }, false, undefined],
    ['variable with a missing file', addressTarget('127.0.0.1:1', '-b', 'missing.properties'), {}, false, undefined],
  ] as const) {
    const { connect, login } = await sharedCredentials(target, flags)
    t.strictSame([connect !== connectTcp, login?.user], [hasTls, user], name)
  }
})

t.test('users who log in cannot change a separate registry', async (t) => {
  const { registry } = await sharedCredentials(profile, { profile: 'prod', login: true })
  t.equal((await registry(1)({ method: 'DELETE', path: '/subjects/a' })).status, 403)
})
