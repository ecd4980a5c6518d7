import { createHash, createHmac } from 'node:crypto'
import t from 'tap'
import {
  clientFinalMessage,
  clientFirstMessage,
  parseClientFirst,
  parseServerFirst,
  saltPassword,
  scramKeys,
  serverFinalMessage,
  serverFirstMessage,
} from '../../lib/protocol/scram.ts'
import { assertMatch } from '../support/assertions.ts'

const mechanism = 'SCRAM-SHA-256'

// The exchange of RFC 7677, section 3.
const clientNonce = 'rOprNGfwEbeRWgbNEkqO'
const serverFirst = `r=${clientNonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`
const clientFirst = clientFirstMessage('user', clientNonce)
const challenge = parseServerFirst(serverFirst, clientNonce)
const salted = saltPassword(mechanism, 'pencil', challenge?.salt ?? Buffer.alloc(0), challenge?.iterations ?? 0)
const client = clientFinalMessage(mechanism, salted, clientFirst, serverFirst)

t.test('the client and the server produce the example messages of RFC 7677', async (t) => {
  t.equal(clientFirst, `n,,n=user,r=${clientNonce}`)
  t.equal(challenge === undefined ? '' : serverFirstMessage(challenge), serverFirst)
  assertMatch(t, client.message, /,p=dHzbZapWIk4jUhN\+Ute9ytag9zjfMHgsqmmiz7AndVQ=$/)
  t.equal(client.expected, 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=')
  const keys = scramKeys(mechanism, salted)
  t.equal(serverFinalMessage(mechanism, keys, clientFirst, serverFirst, client.message), client.expected)
})

t.test('the server rejects a wrong password, a wrong nonce and a modified header', async (t) => {
  const keys = scramKeys(mechanism, salted)
  const verify = (message: string) => serverFinalMessage(mechanism, keys, clientFirst, serverFirst, message)
  const wrong = saltPassword(mechanism, 'Pencil', challenge?.salt ?? Buffer.alloc(0), 4096)
  t.equal(verify(clientFinalMessage(mechanism, wrong, clientFirst, serverFirst).message), undefined)
  t.equal(verify(client.message.replace('%hv', '%hw')), undefined)
  t.equal(verify(client.message.replace('c=biws', 'c=eSws')), undefined)
  t.equal(verify('c=biws'), undefined)
})

t.test('older versions of librdkafka, which send their nonce twice, can authenticate', async (t) => {
  const hmac = (key: Uint8Array, text: string): Buffer => createHmac('sha256', key).update(text).digest()
  const withoutProof = `c=biws,r=${clientNonce}${challenge?.nonce ?? ''}`
  const clientKey = hmac(salted, 'Client Key')
  const storedKey = createHash('sha256').update(clientKey).digest()
  const signature = hmac(storedKey, `n=user,r=${clientNonce},${serverFirst},${withoutProof}`)
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ (signature[index] ?? 0))).toString('base64')
  const keys = scramKeys(mechanism, salted)
  assertMatch(t, serverFinalMessage(mechanism, keys, clientFirst, serverFirst, `${withoutProof},p=${proof}`), /^v=/)
})

t.test('user names with commas and equals signs are escaped, and invalid messages are rejected', async (t) => {
  assertMatch(t, parseClientFirst(clientFirstMessage('a=b,c', 'x')), { user: 'a=b,c', nonce: 'x', extensions: [] })
  assertMatch(t, parseClientFirst('n,a=me,n=me,r=x,tokenauth=true'), {
    authorizationId: 'me',
    extensions: ['tokenauth=true'],
  })
  t.equal(parseClientFirst('n,,n=a=b,r=x'), undefined)
  t.equal(parseClientFirst('p=tls-unique,,n=a,r=x'), undefined)
  t.equal(parseServerFirst(serverFirst, 'another'), undefined)
  t.equal(parseServerFirst('e=other-error', clientNonce), undefined)
})
