/** Tests OAuth token signature verification. */
import { constants, createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import t from 'tap'
import { oauthExchange } from '../../../../lib/node/server/security/sasl/oauth.ts'

const rules = { issuer: undefined, audiences: undefined, userClaim: 'sub', clockSkewMs: 0 }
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
