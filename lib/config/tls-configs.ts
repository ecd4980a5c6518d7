/** Broker configs for TLS. Listeners can override them; see listener-configs.ts. */
import { type ConfigDefinition, define, noClasses } from './define.ts'

const storeTypes = ['PEM', 'PKCS12', 'JKS'] as const

/** The definitions, which are merged into `brokerConfigs`. */
export const tlsConfigs = {
  'ssl.keystore.type': define(
    'string',
    'JKS',
    'Type of ssl.keystore.location. As in Java, a PKCS#12 file is recognized regardless of this setting. Files in the JKS format are not supported; convert them with keytool.',
    { oneOf: storeTypes },
  ),
  'ssl.keystore.location': define(
    'string',
    null,
    'File with the private key and the certificates of this node: PKCS#12, or PEM with both in one file. When the file changes, new connections use the new key and certificates.',
    { importance: 'high' },
  ),
  'ssl.keystore.password': define('password', null, 'Password of the PKCS#12 file in ssl.keystore.location.', {
    importance: 'high',
  }),
  'ssl.key.password': define('password', null, 'Password of an encrypted PEM key.', { importance: 'high' }),
  'ssl.keystore.key': define(
    'password',
    null,
    'The private key in PEM format. Use it with ssl.keystore.certificate.chain instead of a keystore file.',
    { importance: 'high' },
  ),
  'ssl.keystore.certificate.chain': define(
    'password',
    null,
    'The certificate chain in PEM format. Use it with ssl.keystore.key instead of a keystore file.',
    { importance: 'high' },
  ),
  'ssl.truststore.type': define('string', 'JKS', 'Not used, because ssl.truststore.location must be in PEM format.', {
    oneOf: storeTypes,
  }),
  'ssl.truststore.location': define(
    'string',
    null,
    'PEM file with the CA certificates that verify the certificates of clients and other nodes.',
    { importance: 'high' },
  ),
  'ssl.truststore.password': define('password', null, 'Not used, because a truststore in PEM format has no password.', {
    importance: 'high',
  }),
  'ssl.truststore.certificates': define(
    'password',
    null,
    'The trusted certificates in PEM format, as an alternative to ssl.truststore.location.',
    { importance: 'high' },
  ),
  'ssl.client.auth': define(
    'string',
    'none',
    'Whether clients must present a certificate: required, requested (optional) or none. Other nodes that connect with TLS must always present one.',
    { oneOf: ['required', 'requested', 'none'] },
  ),
  'ssl.enabled.protocols': define('list', 'TLSv1.2,TLSv1.3', 'Enabled TLS versions.', {
    oneOf: ['TLSv1.2', 'TLSv1.3'],
  }),
  'ssl.protocol': define('string', 'TLSv1.3', 'Kafka: the highest TLS version. See ssl.enabled.protocols.', {
    effect: 'none',
  }),
  'ssl.cipher.suites': define(
    'list',
    '',
    'Enabled cipher suites, by their OpenSSL or IANA names. By default, the Node.js defaults apply.',
    { importance: 'low' },
  ),
  'ssl.endpoint.identification.algorithm': define(
    'string',
    'https',
    'With https, a node verifies that the certificate of another node matches its host name. An empty value disables host name verification.',
    { oneOf: ['https', ''], importance: 'low' },
  ),
  'ssl.principal.mapping.rules': define(
    'string',
    'DEFAULT',
    'Rules that map the subject of a certificate to a user name, such as `RULE:^CN=(.*?),.*$/$1/L,DEFAULT`. The first matching rule applies.',
    { importance: 'low' },
  ),
  'ssl.engine.factory.class': define('class', null, 'Kafka: a class that creates TLS engines.', {
    importance: 'low',
    refusal: noClasses,
    hidden: true,
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
