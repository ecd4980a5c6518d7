/** Tests the key stores, OAuth settings and registry settings of client properties. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { findProgram } from '../../../../lib/platform/process-trees.ts'
import { credentialsOf } from '../../../../lib/tools/cli/target/credentials.ts'
import { oauthOptions } from '../../../../lib/tools/common/oauth-properties.ts'
import { Authority, withoutOpenssl } from '../../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { assertThrows, assertRejects } from '../../../support/assertions.ts'

t.test('with a server that requires mutual TLS', { skip: withoutOpenssl }, async (t) => {
  const cwd = await temporaryFolder()
  const authority = await Authority.create(cwd)
  const path = await authority.sign('/CN=both', 'both')
  const [ca, pem] = [authority.path, path].map((file) => readFileSync(file, 'utf8'))
  const requests: string[] = []
  const server = createServer({ ca, key: pem, cert: pem, requestCert: true }, (request, response) => {
    void text(request).then((body) => {
      requests.push(`${request.url} ${request.headers.authorization} ${body}`.trim())
      response.end(request.url === '/token' ? '{"access_token":"T","expires_in":3600}' : '{"error":"invalid_client"}')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => (server.close(), removeFolder(cwd)))
  const run = (program: string, line: string) => execFileSync(program, line.split(' '), { cwd, stdio: 'pipe' })
  const context = { cwd, requests, run, path, ca: authority.path, url: `https://127.0.0.1:${server.address().port}` }
  for (const step of [stores, tokens]) await t.test(step.name, (t) => step(t, context))
})

async function stores(t, { cwd, requests, run, path, ca, url }) {
  const storesOf = (trust: string, key: string, prefix = '') => ({
    [`${prefix}ssl.truststore.location`]: join(cwd, trust),
    [`${prefix}ssl.truststore.password`]: 'secret',
    [`${prefix}ssl.keystore.location`]: join(cwd, key),
    [`${prefix}ssl.keystore.password`]: 'secret',
  })
  run('openssl', `pkcs12 -export -nokeys -in ${ca} -out ca.p12 -passout pass:secret`)
  run('openssl', `pkcs12 -export -in ${path} -out pkcs12.jks -passout pass:secret`)
  run('openssl', `pkcs12 -export -legacy -in ${path} -out legacy.p12 -passout pass:secret`)
  const pairs = [
    ['ca.p12', 'pkcs12.jks'],
    ['ca.p12', 'legacy.p12'],
  ]
  if (findProgram('keytool') !== undefined) {
    run(
      'keytool',
      '-importkeystore -srckeystore pkcs12.jks -srcstorepass secret -destkeystore all.jks -deststoretype JKS -deststorepass secret',
    )
    run('keytool', `-importcert -noprompt -file ${ca} -keystore all.jks -storepass secret`)
    pairs.push(['all.jks', 'all.jks'])
  }
  for (const [trust, key] of pairs) {
    const properties = { ...storesOf(trust, key, 'schema.registry.'), 'basic.auth.user.info': 'u:p' }
    const { registry } = await credentialsOf(
      { ...properties, 'schema.registry.url': `${url.replace('https', 'http')},${url}` },
      'f',
    )
    await registry(120_000)({ method: 'GET', path: '/subjects' })
    t.strictSame(requests.splice(0), ['/subjects Basic dTpw'], key)
    const wrong = { ...storesOf(trust, key), 'security.protocol': 'SSL', 'ssl.truststore.password': 'wrong' }
    await assertRejects(t, credentialsOf(wrong, 'f'), /cannot read the store .*password/i)
  }
}

async function tokens(t, { requests, path, ca, url }) {
  const jaas = `M required ssl.truststore.location="${ca}" ssl.keystore.location="${path}"`
  const librdkafka = { 'client.id': 'u', 'client.secret': 'p', scope: 's', extensions: 'pool=1' }
  const optionsOf = (endpoint: string, more: string, keys = {}) => {
    const all = { ...keys, 'token.endpoint.url': url + endpoint, 'sasl.jaas.config': `${jaas} ${more};` }
    return oauthOptions((key) => all[key.replace('sasl.oauthbearer.', '')])
  }
  for (const { token, extensions } of [
    optionsOf('/token', 'clientId="u" clientSecret="p" scope="s" extension_pool="1"'),
    optionsOf('/token', "clientId='u' clientSecret='p' scope='s' extension_pool='1'"),
    optionsOf('/token', '', librdkafka),
  ]) {
    t.strictSame(
      [...(await Promise.all([token(), token()])), await token(), extensions],
      ['T', 'T', 'T', { pool: '1' }],
    )
    t.strictSame(requests.splice(0), ['/token Basic dTpw grant_type=client_credentials&scope=s'])
  }
  await optionsOf('/token', 'clientId="u:1" clientSecret="a+b c" oauth.audience="kafka"', {
    'header.urlencode': 'true',
  }).token()
  t.strictSame(requests.splice(0), [
    `/token Basic ${btoa('u%3A1:a%2Bb+c')} grant_type=client_credentials&audience=kafka`,
  ])
  await assertRejects(t, optionsOf('/other', '', librdkafka).token(), /invalid_client/)
  assertThrows(t, () => optionsOf('/token', 'clientId="u"'), /no client secret/)
}
