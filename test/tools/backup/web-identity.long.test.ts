/** Runs all commands against moto with a role, as on Kubernetes, while its temporary tokens keep expiring. */
import { writeFile } from 'node:fs/promises'
import { request as forward } from 'node:http'
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { awsEnvironment } from './aws-environment.ts'
import { s3Error, serve } from './http-server.ts'
import { startMoto, withoutMoto } from './moto.ts'
import { fill, json, newLocation, run, start } from './support.ts'

const requestsPerToken = 4

t.test('backup, verify, prune and restore outlast their tokens', { skip: withoutMoto }, async (t) => {
  const [moto, node, tokenFile] = await Promise.all([
    startMoto(t),
    start(t, { topics: { a: { partitions: 1 } } }),
    newLocation(t),
  ])
  const uses = new Map<string, number>()
  let isReadOnly = false
  // Moto issues tokens, but lets them neither expire nor lack a permission, so a relay adds both.
  const relay = await serve(t, ({ method, url, headers, body }, response) => {
    const token = headers['x-amz-security-token'] as string | undefined
    if (token !== undefined) uses.set(token, (uses.get(token) ?? 0) + 1)
    if (token !== undefined && uses.get(token) > requestsPerToken) return s3Error(response, 400, 'ExpiredToken')
    if (token !== undefined && isReadOnly && method !== 'GET') return s3Error(response, 403, 'AccessDenied')
    forward(moto + url, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    ).end(body)
  })
  await writeFile(tokenFile, 'service-account-token')
  const env = {
    ...awsEnvironment(relay.url),
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
  }
  const location = "s3://backups/shop's/a+b?/ü"
  const renewing = async (command: () => Promise<unknown>) => {
    uses.clear()
    const result = await command()
    t.ok(uses.size > 1, `the command has used ${uses.size} tokens`)
    return result
  }

  for (const flags of ['', ' --full', '']) {
    await fill(node.producer, 'a', 8)
    await renewing(() => node.json(`backup ${location}${flags}`, env))
  }
  t.strictSame((await renewing(() => json(`backup verify ${location}`, env))).intact, [1, 2, 3])
  assertMatch(t, await renewing(() => json(`backup prune ${location} --keep 1`, env)), { deleted: [1, 2], objects: 1 })
  t.strictSame((await renewing(() => node.json(`restore ${location} --rename a=b`, env))).warnings, [])
  t.strictSame(await node.records('b'), await node.records('a'))

  isReadOnly = true
  assertMatch(t, await node.run(`restore ${location} --topic a --rename a=c`, env), {
    code: 0,
    out: containing('is not protected from'),
  })
  t.strictSame(await node.records('c'), await node.records('a'))
  t.equal((await run(`backup prune ${location} --keep 1`, env)).code, 4)
})
