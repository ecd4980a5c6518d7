/** Tests that printed client settings keep any user name, password and path unchanged. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { jaasOptions } from '../../../../lib/config/jaas.ts'
import { parseProperties } from '../../../../lib/config/parse.ts'
import { javaSettings, settingsFor } from '../../../../lib/tools/local-cluster/client-settings.ts'

const texts = ['O=Ä "x"', 'a\\n\\', "it's $HOME `id`", ' a password=b ', 'line\nbreak', '日本😀']
const details = { bootstrap: 'host:9092', page: 'http://[::1]:9592' }

t.test('Java settings are ASCII, and escaped both as a property and as a JAAS config', async (t) => {
  t.equal(
    /required (.*)/.exec(javaSettings({ user: 'Ä "x"', password: 'a\\b', authority: '' }))?.[1],
    'username="\\u00c4 \\\\"x\\\\"" password="a\\\\\\\\b";',
  )
  for (const text of texts) {
    const printed = settingsFor['java']?.({ ...details, user: text, password: `${text}!`, authorityPath: text }) ?? ''
    const { entries } = parseProperties('client.properties', Buffer.from(printed).toString('latin1'))
    t.strictSame(
      [...jaasOptions(entries.get('sasl.jaas.config')?.value ?? ''), entries.get('ssl.truststore.location')?.value],
      [['username', text], ['password', `${text}!`], text],
    )
  }
})

const skip = process.platform === 'win32' && 'Windows has no Unix shell'

t.test('a shell passes the credentials of the curl command unchanged', { skip }, async (t) => {
  for (const text of texts) {
    const command = settingsFor['curl']?.({ ...details, user: text, password: text, authorityPath: '' })
    const output = execFileSync('sh', ['-c', `curl() { printf '%s|' "$@"; }; ${command}`], { encoding: 'utf8' })
    t.equal(output, `-u|${text}:${text}|http://[::1]:9592/topics|`)
  }
})
