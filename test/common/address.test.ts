import t from 'tap'
import { formatAddress, parseAddress } from '../../lib/common/address.ts'

t.test('addresses are parsed and formatted', (t) => {
  for (const [text, host, port] of [
    ['a.example:9', 'a.example', 9],
    ['127.0.0.1:9093', '127.0.0.1', 9093],
    ['[::1]:65535', '::1', 65_535],
    ['[::ffff:127.0.0.1]:1', '::ffff:127.0.0.1', 1],
    ['[fe80::1%eth0.100]:9093', 'fe80::1%eth0.100', 9093],
  ] as const) {
    t.strictSame(parseAddress(text), { host, port })
    t.equal(formatAddress({ host, port }), text)
  }
  t.end()
})

t.test('invalid addresses are rejected', (t) => {
  const texts = ['', 'a', 'a:', ':1', 'a:0', 'a:65536', '::1:9', 'a:1:2', 'a b:1', 'a/b:1', 'a,b:1', 'a:-1', '[a]:1']
  for (const text of [...texts, '[::1]:1x', '[::1%]:1', '[::1]', `${'x'.repeat(256)}:1`])
    t.equal(parseAddress(text), undefined, text)
  t.end()
})
