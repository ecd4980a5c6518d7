/** Configures the AWS SDK from the environment and the profile, with the precedence of the AWS command line. */
import { readFile } from 'node:fs/promises'
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3'
import { getProfileName, parseKnownFiles } from '@smithy/core/config'
import { messageOf } from '../../../common/errors.ts'
import { readFailure, usageFailure } from '../../common/failure.ts'

/** The settings that the SDK does not read itself, or for which its default does not suit all stores. */
export interface S3Settings {
  readonly region: string
  /** The URL of a store other than AWS. */
  readonly endpoint: string | undefined
  readonly ca: Buffer | undefined
  /** Whether uploads have the SDK's checksum instead of Content-MD5. */
  readonly hasSdkChecksums: boolean
  /** Whether credentials come from an agent or a program, which may be unavailable for a while. */
  readonly hasCredentialsSource: boolean
  readonly client: S3ClientConfig
}

const variable = (name: string): string | undefined => process.env[`AWS_${name}`]?.trim() || undefined

/** Reads the settings, without a request. Throws Failure. */
export async function readS3Settings(): Promise<S3Settings> {
  // Users cannot act on a warning about the Node.js versions that future releases of a bundled package will need.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  const [profileName, keys] = [getProfileName({}), keysInEnvironment()]
  const profile = (await parseKnownFiles({}))[profileName]
  // The SDK would silently continue with the role of the machine.
  if (profile === undefined && profileName !== 'default' && keys.credentials === undefined)
    throw usageFailure(`AWS_PROFILE names the profile "${profileName}", which does not exist.`)
  const setting = (name: string, key = name.toLowerCase()): string | undefined => variable(name) ?? profile?.[key]
  const endpoint = await configuredEndpoint()
  const style = setting('S3_ADDRESSING_STYLE', 's3.addressing_style') ?? 'auto'
  if (!['auto', 'path', 'virtual'].includes(style))
    throw usageFailure(`the S3 addressing style is "${style}", but must be path, virtual or auto.`)
  // Many stores reject the checksum headers that the SDK sends by default.
  const hasSdkChecksums = setting('REQUEST_CHECKSUM_CALCULATION')?.toLowerCase() === 'when_supported'
  const caFile = setting('CA_BUNDLE')
  return {
    region: variable('REGION') ?? setting('DEFAULT_REGION', 'region') ?? 'us-east-1',
    endpoint,
    ca: caFile === undefined ? undefined : await readCaBundle(caFile),
    hasSdkChecksums,
    hasCredentialsSource: [
      ...['CONTAINER_CREDENTIALS_FULL_URI', 'CONTAINER_CREDENTIALS_RELATIVE_URI'].map(variable),
      ...[profile?.['credential_source'], profile?.['credential_process']],
    ].some((source) => source !== undefined),
    client: {
      ...(endpoint === undefined ? {} : { endpoint }),
      ...keys,
      // Self-hosted stores support bucket names in the host name only after they are configured for it.
      forcePathStyle: style === 'auto' ? endpoint !== undefined : style === 'path',
      requestChecksumCalculation: hasSdkChecksums ? 'WHEN_SUPPORTED' : 'WHEN_REQUIRED',
      // Everything that a backup reads has its own checksum.
      responseChecksumValidation: 'WHEN_REQUIRED',
      expectContinueHeader: false,
    },
  }
}

async function configuredEndpoint(): Promise<string | undefined> {
  const endpoint = await new S3Client({}).config.serviceConfiguredEndpoint?.().catch((error: unknown) => {
    throw usageFailure(messageOf(error))
  })
  const url = endpoint?.trim() || undefined
  if (url === undefined || (/^https?:\/\//i.test(url) && URL.canParse(url))) return url
  throw usageFailure('AWS_ENDPOINT_URL or endpoint_url must be a URL that starts with http:// or https://.')
}

/** Returns the keys explicitly, because the SDK would ignore them if AWS_PROFILE is set too. */
function keysInEnvironment(): Pick<S3ClientConfig, 'credentials'> {
  const [accessKeyId, secretAccessKey, token] = ['ACCESS_KEY_ID', 'SECRET_ACCESS_KEY', 'SESSION_TOKEN'].map(variable)
  if (accessKeyId === undefined && secretAccessKey === undefined) return {}
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw usageFailure('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together.')
  return { credentials: { accessKeyId, secretAccessKey, ...(token === undefined ? {} : { sessionToken: token }) } }
}

function readCaBundle(file: string): Promise<Buffer> {
  return readFile(file).catch((error: unknown) => {
    throw readFailure(file, error).with({ advice: "AWS_CA_BUNDLE or the profile's ca_bundle names this file." })
  })
}
