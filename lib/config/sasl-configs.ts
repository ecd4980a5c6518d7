/** Broker configs for SASL authentication. Listeners can override them; see listener-configs.ts. */
import { type ConfigDefinition, define, noClasses } from './define.ts'

/** The supported SASL mechanisms, by their protocol names. */
export const saslMechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER'] as const

/** A SASL mechanism. */
export type SaslMechanism = (typeof saslMechanisms)[number]

/** The definitions, which are merged into `brokerConfigs`. */
export const saslConfigs = {
  'sasl.enabled.mechanisms': define(
    'list',
    'SCRAM-SHA-256,SCRAM-SHA-512',
    "SASL mechanisms that clients can authenticate with. PLAIN sends the password itself, so it should only be used with TLS. Kafka's default is GSSAPI, which Samsa does not support.",
    { oneOf: saslMechanisms },
  ),
  'sasl.jaas.config': define(
    'password',
    null,
    'Users for the PLAIN mechanism, in Kafka\'s format: `listener.name.NAME.plain.sasl.jaas.config` with `user_app="password"`. By default, PLAIN authenticates the cluster\'s SCRAM users.',
    { hidden: true },
  ),
  'sasl.server.max.receive.size': define(
    'int',
    '65536',
    "Maximum size of a request from a client that has not authenticated yet. Kafka's default is 524288.",
    { min: 1024 },
  ),
  'connections.max.reauth.ms': define(
    'long',
    '0',
    'Lifetime of a SASL session. The client must re-authenticate on the same connection within this time, or the connection is closed. 0 means no limit, but an OAUTHBEARER session always ends when its token expires.',
  ),
  'sasl.oauthbearer.jwks.endpoint.url': define(
    'string',
    null,
    'Location of the keys that verify OAUTHBEARER tokens: a JWKS file (file:///…) or an HTTPS URL.',
  ),
  'sasl.oauthbearer.expected.audience': define(
    'list',
    null,
    'Accepted values for the aud claim of a token. If it is not set, tokens that have an audience are rejected by default.',
    { importance: 'low' },
  ),
  'sasl.oauthbearer.allow.unverified.audience': define(
    'boolean',
    'false',
    'Whether tokens for any audience are accepted if sasl.oauthbearer.expected.audience is not set. This is insecure.',
    { importance: 'low' },
  ),
  'sasl.oauthbearer.allow.unverified.issuer': define(
    'boolean',
    'false',
    'Whether to omit the startup warning if sasl.oauthbearer.expected.issuer is not set.',
    { importance: 'low' },
  ),
  'sasl.oauthbearer.expected.issuer': define('string', null, 'Required value of the iss claim of a token.', {
    importance: 'low',
  }),
  'sasl.oauthbearer.clock.skew.seconds': define(
    'int',
    '30',
    'Allowed clock skew between this node and the token issuer.',
    {
      min: 0,
      importance: 'low',
    },
  ),
  'sasl.oauthbearer.sub.claim.name': define('string', 'sub', 'The token claim that contains the user name.', {
    importance: 'low',
  }),
  'sasl.oauthbearer.scope.claim.name': define('string', 'scope', 'Kafka: the token claim that contains the scopes.', {
    importance: 'low',
    effect: 'none',
  }),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': define(
    'long',
    '3600000',
    'How often the OAUTHBEARER keys are reloaded. They are also reloaded when a token is signed with an unknown key.',
    { min: 1000, importance: 'low' },
  ),
  'sasl.server.callback.handler.class': define('class', null, 'Kafka: a class that verifies credentials.', {
    importance: 'low',
    refusal: noClasses,
    hidden: true,
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
