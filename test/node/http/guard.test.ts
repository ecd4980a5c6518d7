/** Which requests the HTTP listener refuses, so that pages of other sites cannot use a cluster. */
import t from 'tap'
import { refusal } from '../../../lib/node/http/guard.ts'
import { assertMatch } from '../../support/assertions.ts'

const none = { host: undefined, origin: undefined, site: undefined, mode: undefined }
const isPage = (origin: string): boolean => origin === 'http://127.0.0.1:9593'

t.test('host names', (t) => {
  const isServed = (host: string, allowed: readonly string[] = []): boolean =>
    refusal({ ...none, host }, allowed, isPage) === undefined
  for (const host of ['127.0.0.1:9592', '[::1]:9592', '192.168.1.20', 'localhost:80', 'samsa.localhost'])
    t.ok(isServed(host), host)
  for (const host of ['', 'evil.example', 'localhost.evil.example', '127.0.0.1.evil.example', 'a b'])
    t.notOk(isServed(host), `"${host}" could be anyone's name for this machine`)
  t.ok(isServed('Kafka.Example:8080', ['kafka.example']))
  t.ok(isServed('a-8080.preview.example', ['.preview.example']))
  t.notOk(isServed('evilpreview.example', ['.preview.example']))
  t.end()
})

t.test('pages', (t) => {
  const isServed = (origin: string, host = '127.0.0.1:9592', allowed: readonly string[] = []): boolean =>
    refusal({ ...none, host, origin }, allowed, isPage) === undefined
  t.ok(isServed('http://127.0.0.1:9592'), 'its own')
  t.ok(isServed('http://127.0.0.1:9593'), 'that of another node')
  t.ok(isServed('https://kafka.example', 'localhost:9592', ['kafka.example']), 'behind a proxy')
  t.notOk(isServed('http://kafka.example:3000', 'kafka.example:9592', ['kafka.example']), 'another program there')
  for (const origin of ['null', 'http://evil.example', 'http://127.0.0.1:3000', 'http://127.0.0.1'])
    t.notOk(isServed(origin), origin)
  t.end()
})

t.test('links to the page work, images of other sites do not', (t) => {
  const from = { ...none, host: '127.0.0.1:9592', site: 'cross-site' }
  t.equal(refusal({ ...from, mode: 'navigate' }, [], isPage), undefined)
  assertMatch(t, refusal({ ...from, mode: 'no-cors' }, [], isPage), /other sites/)
  t.end()
})
