/** Tests that every parameter of a database URL is either honoured or rejected by name. */
import t from 'tap'
import { checkConfig } from '../../../lib/tools/connect/config.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { assertMatch } from '../../support/assertions.ts'

t.test('TLS parameters select the same mode as in the JDBC drivers, or a stricter one', async (t) => {
  const modes = {
    'jdbc:postgresql': {
      '': 'prefer',
      ssl: 'verify-full',
      'ssl=true': 'verify-full',
      'ssl=false': 'prefer',
      'ssl=true&sslmode=require': 'require',
      'sslmode=require&sslrootcert=ca.pem': 'require',
      'sslmode=Verify-CA&sslrootcert=ca.pem': 'verify-ca',
      'sslmode=verify-ca&sslrootcert=system': 'verify-full',
      'ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory': 'require',
      'sslmode=require&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory': 'verify-full',
    },
    postgres: { 'sslmode=require&sslrootcert=ca.pem': 'verify-ca' },
    'jdbc:mysql': {
      '': 'prefer',
      'useSSL=false': 'disable',
      'useSSL=true': 'require',
      'requireSSL=true': 'require',
      'verifyServerCertificate=true': 'verify-ca',
      'useSSL=false&sslMode=VERIFY_IDENTITY': 'verify-full',
      'ssl-mode=required': 'require',
    },
    'jdbc:mariadb': {
      '': 'disable',
      'sslMode=trust': 'require',
      'useSsl=true': 'verify-full',
      'useSsl=true&trustServerCertificate=true': 'require',
      'useSsl=true&disableSslHostnameVerification=true': 'verify-ca',
    },
  }
  for (const [scheme, expected] of Object.entries(modes)) {
    const modeOf = (query: string) => [query, parseAddress(`${scheme}://db/shop?${query}`).tls.mode]
    t.strictSame(Object.fromEntries(Object.keys(expected).map(modeOf)), expected, scheme)
  }
})

t.test('the port and the credentials are taken literally', async (t) => {
  assertMatch(t, parseAddress('jdbc:postgresql://db:80/shop?user=me&password=a#b'), { port: 80, password: 'a#b' })
  assertMatch(t, parseAddress('mysql://me:a,%40b@[::1]/shop'), { host: '::1', user: 'me', password: 'a,@b' })
  assertMatch(t, parseAddress('jdbc:sqlite:shop.db?busy_timeout=1'), { database: 'shop.db' })
})

t.test('validation names each parameter that cannot be honoured', async (t) => {
  const problemOf = (url: string, more = {}): string | undefined =>
    checkConfig({ 'connector.class': 'sql-sink', topics: 'a', 'connection.url': url, ...more }, {}).problems.get(
      'connection.url',
    )
  const problems = {
    'postgresql://db/shop?curentSchema=a': /"curentSchema" is not supported. Did you mean "currentSchema"\?$/,
    'postgresql://db/shop?socketFactory=a&service=b': /parameters "socketFactory", "service" are not supported/,
    'postgresql://db/shop?sslmode=verify': /"sslmode" does not support the value "verify". Use one of: disable, allow/,
    'postgresql://db/shop?channelBinding=require': /"channelBinding" does not support the value "require"/,
    'postgresql://db/shop?sslfactory=com.example.Own': /"sslfactory" does not support/,
    'postgresql://db/shop?readOnly=true': /"readOnly" does not support/,
    'postgresql://db/shop?connectTimeout=soon': /"connectTimeout" must be a non-negative integer/,
    'postgresql://db/shop?options=-c%20TimeZone=Asia/Seoul': /"options" sets the time zone Asia\/Seoul/,
    'postgresql://one:5432,two:5432/shop': /several hosts/,
    'mysql://db/shop?sslMode=STRICT': /"sslMode" does not support the value "STRICT"/,
    'mysql://db/shop?serverTimezone=Asia/Seoul': /"serverTimezone" does not support/,
    'mysql://db/shop?trustCertificateKeyStoreUrl=file:a.jks': /"trustCertificateKeyStoreUrl" .* "serverSslCert"/,
    'sqlite:shop.db?password2=secret': /^The connection parameter "password2" is not supported/,
  }
  for (const [url, problem] of Object.entries(problems)) assertMatch(t, problemOf(`jdbc:${url}`), problem, url)
  assertMatch(t, problemOf('jdbc:postgresql://db/shop', { 'connection.sslmode': 'on' }), /"sslmode" does not support/)
  for (const url of [
    'jdbc:postgresql://db/shop?reWriteBatchedInserts=true&stringtype=unspecified&ApplicationName=copy',
    'jdbc:mysql://db/shop?useUnicode=true&characterEncoding=UTF-8&serverTimezone=UTC&rewriteBatchedStatements=true',
  ])
    t.equal(problemOf(url, { 'connection.attempts': '3', 'connection.pool.max_size': '5' }), undefined, url)
})
