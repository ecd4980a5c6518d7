/** Broker configs for authorization. */
import { type ConfigDefinition, define } from './define.ts'

/** Kafka's class name of the built-in authorizer. */
export const standardAuthorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'

/** The definitions, which are merged into `brokerConfigs`. */
export const securityConfigs = {
  'authorizer.class.name': define(
    'class',
    null,
    `With ${standardAuthorizer}, requests are checked against the ACLs. By default, there is no authorization. Set it on every node.`,
    { oneOf: ['', standardAuthorizer], importance: 'low' },
  ),
  'super.users': define(
    'string',
    '',
    'Users that bypass all ACLs, separated by semicolons: `User:admin;User:operator`.',
    { importance: 'low' },
  ),
  'allow.everyone.if.no.acl.found': define(
    'boolean',
    'false',
    'Allow all users to access resources that have no ACL. By default, only super users can.',
    { importance: 'low' },
  ),
  'samsa.initial.security': define(
    'password',
    null,
    'Initial users and ACLs of a new cluster. `samsa up --secure` generates this value.',
    { hidden: true, importance: 'low' },
  ),
} as const satisfies Readonly<Record<string, ConfigDefinition>>

/** The principals in `super.users`. */
export function parseSuperUsers(text: string): readonly string[] {
  return text
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '')
}

/** Validates `super.users` and returns the errors. */
export function superUserProblems(text: string): string[] {
  return parseSuperUsers(text)
    .filter((user) => !user.includes(':'))
    .map((user) => `super.users: "${user}" has no type; write User:${user}`)
}
