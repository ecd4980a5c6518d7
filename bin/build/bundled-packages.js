/**
 * The development dependencies whose code the build copies into dist/. Users do not install them, so a new release of
 * one of their own dependencies cannot break the installation of a released Samsa.
 */
export const bundledPackages = [
  '@aws-sdk/client-s3',
  '@bufbuild/protobuf',
  '@cfworker/json-schema',
  '@hono/node-server',
  '@peculiar/asn1-schema',
  '@peculiar/x509',
  '@smithy/core',
  '@smithy/node-http-handler',
  'asn1js',
  'cross-spawn',
  'diff',
  'fflate',
  'hono',
  'http-proxy-agent',
  'https-proxy-agent',
  'jks-js',
  'jose',
  'memory-level',
  'node-forge',
  'pino-pretty',
  'preact',
  'proxy-from-env',
  're2js',
  'reflect-metadata',
  'uplot',
  'valibot',
  'yaml',
]
