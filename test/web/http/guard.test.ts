/** Tests the host and origin checks that keep other websites from using a cluster. */
import t from 'tap'
import { rejectionReason } from '../../../lib/web/http/guard.ts'
import { assertMatch } from '../../support/assertions.ts'

const none = { host: undefined, origin: undefined, site: undefined, mode: undefined }
const isPage = (origin: string): boolean => origin === 'http://127.0.0.1:9593'

t.test('accepts only IP addresses, localhost and allowed host names', (t) => {
  const isServed = (host: string, allowed: readonly string[] = []): boolean =>
    rejectionReason({ ...none, host }, allowed, isPage) === undefined
  for (const host of ['127.0.0.1:9592', '[::1]:9592', '192.168.1.20', 'localhost:80', 'samsa.localhost'])
    t.ok(isServed(host), host)
  for (const host of ['', 'evil.example', 'localhost.evil.example', '127.0.0.1.evil.example', 'a b'])
    t.notOk(isServed(host), `"${host}" is rejected, because it could be used for DNS rebinding`)
  t.ok(isServed('Kafka.Example:8080', ['kafka.example']))
  t.ok(isServed('a-8080.preview.example', ['.preview.example']))
  t.notOk(isServed('evilpreview.example', ['.preview.example']))
  t.end()
})

t.test("accepts requests only from the server's own origin and the origins of other nodes", (t) => {
  const isServed = (origin: string, host = '127.0.0.1:9592', allowed: readonly string[] = []): boolean =>
    rejectionReason({ ...none, host, origin }, allowed, isPage) === undefined
  t.ok(isServed('http://127.0.0.1:9592'), 'its own origin is accepted')
  t.ok(isServed('http://127.0.0.1:9593'), "another node's origin is accepted")
  t.ok(
    isServed('https://kafka.example', 'localhost:9592', ['kafka.example']),
    'an allowed host behind a proxy is accepted',
  )
  t.notOk(
    isServed('http://kafka.example:3000', 'kafka.example:9592', ['kafka.example']),
    'another port of an allowed host is rejected',
  )
  for (const origin of ['null', 'http://evil.example', 'http://127.0.0.1:3000', 'http://127.0.0.1'])
    t.notOk(isServed(origin), origin)
  t.end()
})

t.test('allows links from other sites, but not embedded resources', (t) => {
  const from = { ...none, host: '127.0.0.1:9592', site: 'cross-site' }
  t.equal(rejectionReason({ ...from, mode: 'navigate' }, [], isPage), undefined)
  assertMatch(t, rejectionReason({ ...from, mode: 'no-cors' }, [], isPage), /other sites/)
  t.end()
})
