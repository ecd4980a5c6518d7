/** Tests OAuth token verification: signatures, claims, and the configs that select the claims. */
import { constants, createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import t from 'tap'
import { configOf } from '../../../../lib/config/resolve.ts'
import { oauthExchange } from '../../../../lib/node/server/security/sasl/oauth.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { reportTokenRules, tokenRules } from '../../../../lib/node/security/token-rules.ts'
import { assertMatch } from '../../../support/assertions.ts'

const rules = { issuer: undefined, audiences: [], userClaim: 'sub', clockSkewMs: 0 }
const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

async function accepts(algorithm: string, key: KeyObject, signed: (text: Buffer) => Buffer): Promise<boolean> {
  const text = `${encode({ alg: algorithm })}.${encode({ sub: 'app', exp: 10 })}`
  const token = `${text}.${signed(Buffer.from(text)).toString('base64url')}`
  const start = oauthExchange(
    async () => key,
    rules,
    () => 0,
  )
  const step = await start(Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`), new AbortController().signal)
  return step.kind === 'done'
}

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
const curve = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve })
const edwards = generateKeyPairSync('ed25519')
const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
const p1363 = { dsaEncoding: 'ieee-p1363' } as const
const signers: Readonly<
  Record<string, readonly [{ publicKey: KeyObject; privateKey: KeyObject }, string | null, object]>
> = {
  RS256: [rsa, 'sha256', {}],
  RS384: [rsa, 'sha384', {}],
  RS512: [rsa, 'sha512', {}],
  PS256: [rsa, 'sha256', pss],
  PS384: [rsa, 'sha384', pss],
  PS512: [rsa, 'sha512', pss],
  ES256: [curve('P-256'), 'sha256', p1363],
  ES384: [curve('P-384'), 'sha384', p1363],
  ES512: [curve('P-521'), 'sha512', p1363],
  ES256K: [curve('secp256k1'), 'sha256', p1363],
  EdDSA: [edwards, null, {}],
}

t.test('every public-key algorithm is accepted, but only with a key of the matching type', async (t) => {
  for (const [name, [{ publicKey, privateKey }, hash, options]] of Object.entries(signers)) {
    const signed = (text: Buffer): Buffer => sign(hash, text, { key: privateKey, ...options })
    const accepted: string[] = []
    for (const claimed of Object.keys(signers)) if (await accepts(claimed, publicKey, signed)) accepted.push(claimed)
    t.strictSame(accepted, [name])
    t.notOk(await accepts(name, publicKey, () => Buffer.alloc(64)), `${name} with another signature`)
  }
})

t.test('unsigned tokens, and HMAC tokens that use the public key as the secret, are rejected', async (t) => {
  const { publicKey } = rsa
  const secret = publicKey.export({ type: 'spki', format: 'pem' })
  t.notOk(await accepts('none', publicKey, () => Buffer.alloc(1)))
  for (const bits of [256, 384, 512])
    t.notOk(await accepts(`HS${bits}`, publicKey, (text) => createHmac(`sha${bits}`, secret).update(text).digest()))
})

type Configs = Parameters<typeof configOf>[0]

/** Returns the authenticated user or the reason for the rejection, at 1,000 seconds after the epoch. */
async function outcome(configs: Configs, claims: object, [alg, signer] = ['EdDSA', signers['EdDSA']]): Promise<string> {
  const [{ publicKey, privateKey }, hash, options] = signer!
  const text = `${encode({ alg })}.${encode({ sub: 'app', exp: 2000, ...claims })}`
  const token = `${text}.${sign(hash, Buffer.from(text), { key: privateKey, ...options }).toString('base64url')}`
  const start = oauthExchange(
    async () => publicKey,
    tokenRules(configOf(configs)),
    () => 1_000_000,
  )
  const step = await start(Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`), new AbortController().signal)
  return step.kind === 'refused' ? step.why : step.kind === 'done' ? step.user : step.kind
}

const otherAudience = 'token whose audience is not listed in "sasl.oauthbearer.expected.audience"'
const otherIssuer = 'token whose issuer is not "sasl.oauthbearer.expected.issuer"'
const expected = { 'sasl.oauthbearer.expected.audience': 'samsa,kafka', 'sasl.oauthbearer.expected.issuer': 'login' }
const optOuts = {
  'sasl.oauthbearer.allow.unverified.audience': 'true',
  'sasl.oauthbearer.allow.unverified.issuer': 'true',
}

t.test(
  'a token that has an audience is accepted only if that audience is expected or unverified audiences are allowed',
  async (t) => {
    const audiences = [undefined, 'samsa', ['wiki', 'kafka'], 'wiki']
    const outcomes = (configs: Configs) => Promise.all(audiences.map((aud) => outcome(configs, { aud, iss: 'login' })))
    t.strictSame(await outcomes({}), ['app', otherAudience, otherAudience, otherAudience])
    t.strictSame(await outcomes(expected), [otherAudience, 'app', 'app', otherAudience])
    t.strictSame(await outcomes(optOuts), ['app', 'app', 'app', 'app'])
    t.strictSame(await outcomes({ ...expected, ...optOuts }), [otherAudience, 'app', 'app', otherAudience])
  },
)

t.test('the claims are checked for every algorithm', async (t) => {
  const cases: readonly (readonly [object, string])[] = [
    [{}, 'app'],
    [{ exp: 971 }, 'app'],
    [{ exp: 970 }, 'token has expired'],
    [{ exp: undefined }, 'token without a valid exp'],
    [{ nbf: 1031 }, 'token is not valid yet'],
    [{ nbf: 'tomorrow' }, 'token without a valid nbf'],
    [{ iss: 'elsewhere' }, otherIssuer],
    [{ iss: undefined }, otherIssuer],
    [{ aud: 'wiki' }, otherAudience],
    [{ sub: 7 }, 'token without sub'],
  ]
  for (const signer of [...Object.entries(signers), ['EdDSA', [generateKeyPairSync('ed448'), null, {}]] as const]) {
    const outcomes = cases.map(([claims]) => outcome(expected, { aud: 'samsa', iss: 'login', ...claims }, [...signer]))
    t.strictSame(
      await Promise.all(outcomes),
      cases.map(([, result]) => result),
      signer[0],
    )
  }
  const short = generateKeyPairSync('rsa', { modulusLength: 1024 })
  t.equal(
    await outcome({}, {}, ['RS256', [short, 'sha256', {}]]),
    'token signed with an RSA key of less than 2048 bits',
  )
})

t.test('the startup warnings list the config keys that are not set', async (t) => {
  const warnings = (configs: Configs): readonly unknown[] => {
    const messages: unknown[] = []
    const logger = { ...silentLogger, warn: (_: object, message: string) => void messages.push(message) }
    reportTokenRules(configOf({ 'sasl.enabled.mechanisms': 'OAUTHBEARER', ...configs }), 'CLIENTS', logger)
    return messages
  }
  assertMatch(t, warnings({}), [/set "sasl.oauthbearer.expected.audience"/, /set "sasl.oauthbearer.expected.issuer"/])
  t.strictSame([expected, optOuts, { 'sasl.enabled.mechanisms': 'PLAIN' }].flatMap(warnings), [])
})
