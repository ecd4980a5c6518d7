/** Options shared by the producer, the consumer and the admin client. */
import type { PeerCertificate } from 'node:tls'

/** TLS settings. Certificates and keys are PEM strings or buffers, not file names. */
export interface TlsOptions {
  /** CA certificates to trust instead of the Node.js defaults (`ssl.truststore.certificates`). */
  readonly ca?: string | Buffer | readonly (string | Buffer)[]
  /** The client certificate, for clusters that require mutual TLS (`ssl.keystore.certificate.chain`). */
  readonly cert?: string | Buffer
  /** The certificate's private key (`ssl.keystore.key`). */
  readonly key?: string | Buffer
  /** The client certificate and private key in PKCS#12 format, as an alternative to `cert` and `key`. */
  readonly pfx?: Buffer
  /** The password for `key` or `pfx` (`ssl.key.password`). */
  readonly passphrase?: string
  /** The host name to send to the brokers (SNI) and to expect in their certificates. Defaults to each broker's host. */
  readonly servername?: string
  /** Replaces the default host name verification of Node.js (`ssl.endpoint.identification.algorithm`). */
  readonly checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined
  /** If false, certificates are not verified, which allows any server to impersonate a broker. */
  readonly rejectUnauthorized?: boolean
}

/** SASL authentication settings. */
export type SaslOptions =
  | {
      /** PLAIN sends the password in clear text, so use it only with `ssl`. */
      readonly mechanism: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512'
      readonly username: string
      readonly password: string
    }
  | {
      readonly mechanism: 'OAUTHBEARER'
      /**
       * Returns a token. Called for each new connection and before each re-authentication. If it throws or takes longer
       * than `connectTimeoutMs`, the client uses the previous token while the brokers accept it, and keeps retrying.
       */
      readonly token: () => string | Promise<string>
      /** SASL extensions (KIP-342), such as `logicalCluster` and `identityPoolId` for Confluent Cloud. */
      readonly extensions?: Readonly<Record<string, string>>
    }

/** Options shared by all clients. Names in parentheses are the equivalent Kafka configs. */
export interface ClientOptions {
  /** Broker addresses, such as `localhost:9092`. At least one of them must be reachable. */
  readonly bootstrapServers: string | readonly string[]
  /** Enables TLS. If true, the client trusts the default CAs of Node.js. Defaults to false. */
  readonly ssl?: boolean | TlsOptions
  /** Enables SASL authentication. */
  readonly sasl?: SaslOptions
  /** Identifies the client in broker logs and quotas. Defaults to `samsa`. */
  readonly clientId?: string
  /** Timeout for establishing a connection. Defaults to 10,000 (`socket.connection.setup.timeout.ms`). */
  readonly connectTimeoutMs?: number
  /** How long to wait for a broker's response. Requests that wait on the broker get extra time. Defaults to 30,000. */
  readonly requestTimeoutMs?: number
  /** A connection that has been idle for this long is replaced. Defaults to 180,000; Kafka's default is 540,000. */
  readonly connectionsMaxIdleMs?: number
  /**
   * Backoff before the first retry. It doubles with each retry, up to `retryBackoffMaxMs`. Defaults to 100. A producer
   * ends it early if an unreachable leader has been replaced.
   */
  readonly retryBackoffMs?: number
  /** Maximum backoff between retries. Defaults to 1,000. */
  readonly retryBackoffMaxMs?: number
  /** Age at which cached metadata is refreshed. Defaults to 300,000. */
  readonly metadataMaxAgeMs?: number
  /** Aborting this signal closes the client. */
  readonly signal?: AbortSignal
}

/** Options for an admin client. */
export interface AdminOptions extends ClientOptions {
  /** Timeout for each call, including retries. Defaults to 60,000 (`default.api.timeout.ms`). */
  readonly timeoutMs?: number
}
