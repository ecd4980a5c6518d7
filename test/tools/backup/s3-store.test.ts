/** Tests the requests of an S3 location against scripted servers that behave as real stores do. */
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { openS3Store } from '../../../lib/tools/backup/stores/s3-store.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { awsEnvironment, testKeys } from './aws-environment.ts'
import { s3Error, serve } from './http-server.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))
const base = { ...process.env }
const sendData = (_, response) => response.end('data')

async function open(t: Test, url: string, env: object = testKeys, timeoutMs = 30_000) {
  process.env = { ...base, ...awsEnvironment(url), ...env }
  const store = await openS3Store("s3://bucket/it's", { timeoutMs, warn: () => {} })
  t.teardown(() => store.close())
  return store
}

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

t.test('a listing retries only the page that has failed', async (t) => {
  const { url, requests } = await serve(t, (request, response) => {
    const page = Number(new URL(request.url, url).searchParams.get('continuation-token') ?? 0)
    if (requests.length === 2) return s3Error(response, 503, 'SlowDown')
    if (requests.length === 4) return response.end('<html>Welcome</html>')
    const next = page < 2 ? `<NextContinuationToken>${page + 1}</NextContinuationToken>` : ''
    const entry = `<Contents><Key>it&#39;s/data/${page}</Key><Size>1</Size></Contents>`
    response.end(`<ListBucketResult><IsTruncated>${page < 2}</IsTruncated>${next}${entry}</ListBucketResult>`)
  })
  t.strictSame(
    (await (await open(t, url)).list('data')).map(({ name }) => name),
    ['data/0', 'data/1', 'data/2'],
  )
  t.equal(requests.length, 5)
})

t.test('a request that stalls or is cut off is retried, until the timeout', async (t) => {
  const troubles = [
    () => {},
    (_, response) => response.writeHead(200, { 'content-length': 4 }).write('da'),
    (_, response) => response.writeHead(200, { 'content-length': 4 }).write('da', () => response.destroy()),
  ]
  for (const trouble of troubles) {
    const { url } = await serve(t, trouble)
    await assertRejects(t, (await open(t, url, testKeys, 50)).get('a'), { exitCode: 3, message: /timed out|aborted/ })
  }
  const { url, requests } = await serve(t, (...exchange) =>
    (requests.length === 1 ? troubles[2] : sendData)(...exchange),
  )
  t.equal(String(await (await open(t, url)).get('a')), 'data')
})

t.test('the differences between stores are tolerated', async (t) => {
  const { url, requests } = await serve(t, (request, response) => {
    if (request.method === 'DELETE')
      return s3Error(response, 404, request.url.includes('gone') ? 'NoSuchKey' : 'NoSuchBucket')
    response.end(request.method === 'GET' ? 'the whole object' : '')
  })
  const store = await open(t, url)
  await store.put('a', [Buffer.from('data')])
  const checksums = Object.entries(requests[0].headers).filter(([name]) => /md5|checksum|trailer/.test(name))
  t.strictSame(checksums, [['content-md5', createHash('md5').update('data').digest('base64')]])
  t.equal(String(await store.get('a', { position: 4, bytes: 5 })), 'whole')
  await store.remove('gone')
  await assertRejects(t, store.remove('a'), { exitCode: 5 })
})

t.test('the region comes from the profile, and from the store if that is wrong', async (t) => {
  const regionOf = ({ headers }) => headers.authorization.split('/')[2]
  const { url, requests } = await serve(t, (request, response) =>
    regionOf(request) === 'eu-north-1'
      ? response.end('data')
      : s3Error(response, 301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-north-1' }),
  )
  const AWS_CONFIG_FILE = file(
    'config',
    '[profile shop]\nregion = us-west-2\naws_access_key_id = profile\naws_secret_access_key = x\n',
  )
  const store = await open(t, url, { AWS_CONFIG_FILE, AWS_PROFILE: 'shop' })
  for (const name of ['a', 'b']) await store.get(name)
  await (
    await open(t, url, { AWS_CONFIG_FILE, AWS_PROFILE: 'shop', AWS_DEFAULT_REGION: 'eu-north-1', ...testKeys })
  ).get('a')
  t.strictSame(
    requests.map((request) => `${request.accessKey} ${regionOf(request)}`),
    ['profile us-west-2', 'profile eu-north-1', 'profile eu-north-1', 'samsa eu-north-1'],
  )
})

t.test('an expired token is replaced, unless it is in the environment', async (t) => {
  let expired = 'key-1'
  const credentials = (key: string) =>
    file('credentials', `[default]\naws_access_key_id = ${key}\naws_secret_access_key = x\n`)
  const { url, requests } = await serve(t, ({ accessKey }, response) => {
    if (accessKey !== expired) return response.end('data')
    credentials('key-2')
    s3Error(response, 400, 'ExpiredToken')
  })
  let issued = 0
  const container = await serve(t, (_, response) =>
    response.end(
      JSON.stringify({
        AccessKeyId: `key-${++issued}`,
        SecretAccessKey: 'x',
        Token: 't',
        Expiration: '2099-01-01T00:00:00Z',
      }),
    ),
  )
  for (const env of [
    { AWS_SHARED_CREDENTIALS_FILE: credentials('key-1') },
    { AWS_CONTAINER_CREDENTIALS_FULL_URI: container.url },
  ]) {
    await (await open(t, url, env)).get('a')
    t.strictSame(
      requests.splice(0).map(({ accessKey }) => accessKey),
      ['key-1', 'key-2'],
    )
  }
  expired = testKeys.AWS_ACCESS_KEY_ID
  await assertRejects(t, (await open(t, url)).get('a'), { exitCode: 4 })
  t.equal(requests.length, 1)
})

t.test('a proxy gets the requests in both addressing styles, except for the hosts in NO_PROXY', async (t) => {
  const [proxy, direct] = [await serve(t, sendData), await serve(t, sendData)]
  const env = { ...testKeys, HTTP_PROXY: proxy.url }
  const AWS_CONFIG_FILE = file('virtual', '[default]\ns3 =\n  addressing_style = virtual\n')
  for (const more of [{}, { AWS_CONFIG_FILE }])
    await (await open(t, `http://localhost:${direct.port}`, { ...env, ...more })).get('a')
  await (await open(t, direct.url, { ...env, NO_PROXY: '127.0.0.1' })).get('a')
  assertMatch(
    t,
    proxy.requests.map(({ url }) => url),
    [/^http:\/\/localhost:\d+\/bucket\/it/, /^http:\/\/bucket\.localhost:\d+\/it/],
  )
  t.equal(direct.requests.length, 1)
})

t.test('a private CA is trusted directly and through a proxy', { skip: withoutOpenssl }, async (t) => {
  const authority = await Authority.create(folder)
  const { url, port } = await serve(t, sendData, await readFile(await authority.sign('/CN=store', 'store')))
  const proxy = await serve(t, sendData)
  let tunnels = 0
  proxy.server.on('connect', (_, socket) => {
    const upstream = connect(port, '127.0.0.1').on('error', () => socket.destroy())
    tunnels++
    socket.on('error', () => upstream.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
    socket.pipe(upstream).pipe(socket)
  })
  for (const env of [{}, { HTTPS_PROXY: proxy.url }])
    t.equal(String(await (await open(t, url, { ...testKeys, ...env, AWS_CA_BUNDLE: authority.path })).get('a')), 'data')
  t.equal(tunnels, 1)
  await assertRejects(t, (await open(t, url)).get('a'), { advice: /AWS_CA_BUNDLE/ })
})

t.test('wrong settings are usage errors', async (t) => {
  const { url } = await serve(t, sendData)
  for (const [env, message] of [
    [{}, /Could not load credentials/],
    [{ AWS_PROFILE: 'typo' }, /"typo", which does not exist/],
    [{ AWS_ROLE_ARN: 'arn:aws:iam::1:role/a', AWS_WEB_IDENTITY_TOKEN_FILE: join(folder, 'missing') }, /ENOENT/],
    [{ ...testKeys, AWS_REGION: 'eu west' }, /Region not accepted/],
    [{ AWS_ACCESS_KEY_ID: 'a' }, /must be set together/],
    [{ ...testKeys, AWS_ENDPOINT_URL: '127.0.0.1:9000' }, /must be a URL/],
    [{ ...testKeys, AWS_S3_ADDRESSING_STYLE: 'dns' }, /path, virtual or auto/],
    [{ ...testKeys, HTTP_PROXY: 'socks5://127.0.0.1:1' }, /must be a URL/],
  ] as const)
    await assertRejects(
      t,
      open(t, url, env).then((store) => store.get('a')),
      { exitCode: 2, message },
    )
})

t.test('a configured source of credentials is retried until the timeout', async (t) => {
  const { url } = await serve(t, sendData)
  const keys = JSON.stringify({ Version: 1, AccessKeyId: 'a', SecretAccessKey: 'b' })
  const script = file('source.cjs', `process.stdout.write(require('fs').readFileSync(__filename + '.json'))`)
  const env = {
    AWS_CONFIG_FILE: file('with-source', `[default]\ncredential_process = "${process.execPath}" "${script}"\n`),
  }
  await assertRejects(t, (await open(t, url, env, 1)).get('a'), { exitCode: 3 })
  // The source recovers when the first failure has been reported.
  const store = await openS3Store('s3://bucket', { timeoutMs: 120_000, warn: () => file('source.cjs.json', keys) })
  t.teardown(() => store.close())
  t.equal(String(await store.get('a')), 'data')
})
