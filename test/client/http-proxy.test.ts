/** The route of an outgoing request. The rows of the first table follow curl's conventions. */
import t from 'tap'
import { proxyFor } from '../../lib/client/http/proxy.ts'
import { assertThrows } from '../support/assertions.ts'

const route = (url: string, env: NodeJS.ProcessEnv): string =>
  proxyFor(new URL(url), { NODE_USE_ENV_PROXY: '1', ...env })?.origin ?? 'direct'
const proxy = 'http://proxy.test:3128'
const except = (no_proxy: string) => ({ all_proxy: proxy, no_proxy })

const likeCurl = [
  ['http://a.test', {}, 'direct'],
  ['http://a.test', { http_proxy: proxy }, proxy],
  ['http://a.test', { https_proxy: proxy }, 'direct'],
  ['https://a.test', { http_proxy: proxy }, 'direct'],
  ['https://a.test', { HTTPS_PROXY: 'proxy.test:3128' }, proxy],
  ['https://a.test', { HTTPS_PROXY: 'proxy.test' }, 'http://proxy.test:1080'],
  ['https://a.test', { HTTPS_PROXY: 'http://proxy.test:80/' }, 'http://proxy.test'],
  ['https://a.test', { HTTPS_PROXY: 'https://proxy.test' }, 'https://proxy.test'],
  ['https://a.test', { https_proxy: proxy, HTTPS_PROXY: 'other.test:1', all_proxy: 'other.test:1' }, proxy],
  ['https://a.test', { https_proxy: '', ALL_PROXY: proxy }, proxy],
  ['http://a.test', { all_proxy: proxy, NO_PROXY: 'a.test' }, 'direct'],
  ['http://a.test', { ...except('b.test'), NO_PROXY: 'a.test' }, proxy],
  ['http://a.test', except('*'), 'direct'],
  ['http://a.corp.test', except('corp.test'), 'direct'],
  ['http://corp.test', except('.corp.test'), 'direct'],
  ['http://corp.test.', except('other.test, CORP.test'), 'direct'],
  ['http://corp.test', except('corp.test.'), 'direct'],
  ['http://mycorp.test', except('corp.test,,'), proxy],
  ['http://192.0.2.5', except('192.0.2.5'), 'direct'],
  ['http://192.0.2.5', except('192.0.2.0/24'), 'direct'],
  ['http://192.0.2.5', except('192.0.2.128/25,192.0.2.0/33,2.5'), proxy],
  ['http://[2001:db8::5]', except('2001:db8::5'), 'direct'],
  ['http://[2001:db8::5]', except('2001:db9::/32,192.0.2.0/24'), proxy],
] as const

const unlikeCurl = [
  ['http://a.test', { all_proxy: proxy, NODE_USE_ENV_PROXY: '' }, 'direct'],
  ['http://a.test', { HTTP_PROXY: proxy }, proxy],
  ['http://localhost:8083', { all_proxy: proxy }, 'direct'],
  ['http://127.0.0.2', { all_proxy: proxy }, 'direct'],
  ['http://[::1]', { all_proxy: proxy }, 'direct'],
  // curl documents subnets for IPv6 too, but version 7.88 compares such addresses as text.
  ['http://[2001:db8::5]', except('2001:db8:0::5'), 'direct'],
  ['http://[2001:db8::5]', except('2001:db8::/32'), 'direct'],
  ['http://a.corp.test', except('*.corp.test'), 'direct'],
  ['https://a.test', except('a.test:443'), 'direct'],
  ['http://a.test', except('a.test:443'), proxy],
] as const

for (const [url, env, expected] of [...likeCurl, ...unlikeCurl])
  t.equal(route(url, env), expected, `${url} with ${JSON.stringify(env)}`)

assertThrows(t, () => route('http://a.test', { ALL_PROXY: 'socks5://ann:secret@proxy.test' }), {
  message: 'ALL_PROXY must be HOST:PORT, or a URL that starts with http:// or https://',
})
