/** Runs an HTTP server on the loopback interface, which a test uses as a store, a proxy or a source of credentials. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { buffer } from 'node:stream/consumers'
import type { Test } from 'tap'

/** A request with its complete body, and the access key that has signed it. */
export type Request = IncomingMessage & { readonly body: Buffer; readonly accessKey: string | undefined }

/** Starts a server that ends with the test. `pem` has a certificate and its key. */
export async function serve(t: Test, handle: (request: Request, response: ServerResponse) => unknown, pem?: Buffer) {
  const requests: Request[] = []
  const receive = async (message: IncomingMessage, response: ServerResponse) => {
    const accessKey = /Credential=([^/]+)/.exec(message.headers.authorization ?? '')?.[1]
    const request = Object.assign(message, { body: await buffer(message), accessKey })
    requests.push(request)
    await handle(request, response)
  }
  const listener = (message: IncomingMessage, response: ServerResponse) => void receive(message, response)
  const server = pem === undefined ? createServer(listener) : createTlsServer({ key: pem, cert: pem }, listener)
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  t.teardown(() => (server.close(), server.closeAllConnections()))
  const { port } = server.address()
  return { server, port, requests, url: `http${pem === undefined ? '' : 's'}://127.0.0.1:${port}` }
}

/** Responds with an error in the format of S3. */
export function s3Error(response: ServerResponse, status: number, code: string, headers = {}): void {
  response.writeHead(status, headers).end(`<Error><Code>${code}</Code><Message>${code}</Message></Error>`)
}
