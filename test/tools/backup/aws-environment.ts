/** The environment for the AWS SDK in tests, which must reach only servers on the loopback interface. */
import { devNull } from 'node:os'

// The commands that a test starts inherit this environment.
for (const name of Object.keys(process.env)) if (/^AWS_|_PROXY$/i.test(name)) delete process.env[name]

/** Returns the variables without credentials. The endpoint applies to STS too, and instance metadata is disabled. */
export function awsEnvironment(endpoint: string) {
  return {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL: endpoint,
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
  }
}

export const testKeys = { AWS_ACCESS_KEY_ID: 'samsa', AWS_SECRET_ACCESS_KEY: 'not-a-secret' }
