/**
 * Makes the deletion of a subject or a version safe to retry. If a failover loses the response, a plain retry would
 * report that there is nothing to delete, or would delete a second "latest" version.
 */
import type { RegistryRequest, RegistryResponse } from './requests.ts'

/** Sends a request with retries, and reports how often it was sent. */
export type RetryingSend = (request: RegistryRequest) => Promise<RegistryResponse & { readonly attempts: number }>

const deletionPath = /^((?:\/contexts\/[^/?]+)?\/subjects\/[^/?]+)(?:\/versions\/([^/?]+))?\/?(\?.*)?$/

/** The error codes for a subject and a version that are already deleted. */
const alreadyDeleted = { soft: [40404, 40406], permanent: [40401, 40402] }

/** Sends any request. Before a deletion, it reads the versions that the deletion concerns. */
export async function sendRepeatably(request: RegistryRequest, send: RetryingSend): Promise<RegistryResponse> {
  const match = request.method === 'DELETE' ? deletionPath.exec(request.path) : null
  if (match === null) return send(request)
  const [, subject = '', version, query = ''] = match
  const isPermanent = new URLSearchParams(query).get('permanent')?.toLowerCase() === 'true'
  const versions = `${subject}/versions${version === undefined ? '' : `/${version}`}`
  const before = await send({ method: 'GET', path: `${versions}?deleted=${isPermanent}` })
  if (before.status !== 200) return send(request)
  const body = version === undefined ? before.body : String((JSON.parse(before.body) as { version: number }).version)
  const response = await send(
    version === undefined ? request : { ...request, path: `${subject}/versions/${body}${query}` },
  )
  if (response.status !== 404 || response.attempts === 1) return response
  const { error_code: code } = JSON.parse(response.body) as { error_code: number }
  return alreadyDeleted[isPermanent ? 'permanent' : 'soft'].includes(code) ? { status: 200, body } : response
}
