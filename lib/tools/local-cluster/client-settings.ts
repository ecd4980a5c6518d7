/** Generates connection settings for various clients, to be pasted into applications. */
import { quoteJaas } from '../../config/jaas.ts'
import { escapeProperty } from '../../config/parse.ts'
import { quoteForShell } from '../../platform/shell.ts'

/** A user's credentials, and the CA to trust. */
export interface Login {
  readonly user: string
  readonly password: string
  /** The CA certificate in PEM format. */
  readonly authority: string
}

const module = 'org.apache.kafka.common.security.scram.ScramLoginModule'

/** Formats the value of `sasl.jaas.config`. Java unescapes it twice: as a property, and as a JAAS config. */
const jaasConfig = (user: string, password: string): string =>
  escapeProperty(`${module} required username=${quoteJaas(user)} password=${quoteJaas(password)};`)

/** Formats a properties file for Kafka's Java clients and tools, and for `--command-config`. */
export function javaSettings({ user, password, authority }: Login, mechanism = 'SCRAM-SHA-512'): string {
  return `security.protocol=SASL_SSL
sasl.mechanism=${mechanism}
sasl.jaas.config=${jaasConfig(user, password)}
ssl.truststore.type=PEM
ssl.truststore.certificates=${escapeProperty(authority.trim())}
`
}

/** Replaces the CA certificate in a file of `javaSettings`. */
export function withAuthority(settings: string, authority: string): string {
  return settings.replace(
    /^(ssl\.truststore\.certificates=).*/m,
    (_, key: string) => key + escapeProperty(authority.trim()),
  )
}

/** The values that are substituted into the settings templates. */
export interface ConnectionDetails {
  readonly bootstrap: string
  readonly user: string
  readonly password: string
  /** Absolute path of the CA certificate. */
  readonly authorityPath: string
  /** URL of the web UI, such as `http://127.0.0.1:9592`. */
  readonly page: string
}

/** Encodes credentials for HTTP Basic authentication. */
export function basicLogin({ user, password }: Pick<Login, 'user' | 'password'>): string {
  return Buffer.from(`${user}:${password}`).toString('base64')
}

/** The settings templates, keyed by the value of `--for`. */
export const settingsFor: Readonly<Record<string, (place: ConnectionDetails) => string>> = {
  // The credentials go in the URL fragment, which browsers do not send to the server.
  page: ({ page, ...login }) => `${page}/#login=${encodeURIComponent(basicLogin(login))}`,
  curl: ({ page, user, password }) =>
    `curl -u ${quoteForShell(`${user}:${password}`)} ${quoteForShell(`${page}/topics`)}`,
  java: ({ bootstrap, user, password, authorityPath }) => `bootstrap.servers=${bootstrap}
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=${jaasConfig(user, password)}
ssl.truststore.type=PEM
ssl.truststore.location=${escapeProperty(authorityPath)}`,
  // The config files of librdkafka's tools have no escapes.
  librdkafka: ({ bootstrap, user, password, authorityPath }) => `bootstrap.servers=${bootstrap}
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.username=${user}
sasl.password=${password}
ssl.ca.location=${authorityPath}`,
  python: ({ bootstrap, user, password, authorityPath }) => `# confluent-kafka
config = {
    "bootstrap.servers": ${JSON.stringify(bootstrap)},
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": ${JSON.stringify(user)},
    "sasl.password": ${JSON.stringify(password)},
    "ssl.ca.location": ${JSON.stringify(authorityPath)},
}`,
  kafkajs: ({ bootstrap, user, password, authorityPath }) => `const kafka = new Kafka({
  brokers: ${JSON.stringify(bootstrap.split(','))},
  ssl: { ca: fs.readFileSync(${JSON.stringify(authorityPath)}) },
  sasl: { mechanism: 'scram-sha-512', username: ${JSON.stringify(user)}, password: ${JSON.stringify(password)} },
})`,
  samsa: ({ bootstrap, user, password, authorityPath }) => `const producer = new Producer({
  bootstrapServers: ${JSON.stringify(bootstrap)},
  ssl: { ca: fs.readFileSync(${JSON.stringify(authorityPath)}) },
  sasl: { mechanism: 'SCRAM-SHA-512', username: ${JSON.stringify(user)}, password: ${JSON.stringify(password)} },
})`,
  go: ({ bootstrap, user, password, authorityPath }) => `// franz-go
ca, _ := os.ReadFile(${JSON.stringify(authorityPath)})
roots := x509.NewCertPool()
roots.AppendCertsFromPEM(ca)
client, err := kgo.NewClient(
	kgo.SeedBrokers(${bootstrap
    .split(',')
    .map((address) => JSON.stringify(address))
    .join(', ')}),
	kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
	kgo.SASL(scram.Auth{User: ${JSON.stringify(user)}, Pass: ${JSON.stringify(password)}}.AsSha512Mechanism()),
)`,
}
