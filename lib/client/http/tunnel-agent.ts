/** HTTPS connections through a proxy. */
import type { ClientRequest } from 'node:http'
import type { Socket } from 'node:net'
import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from 'node:tls'
import { HttpsProxyAgent } from 'https-proxy-agent'

type Target = Parameters<HttpsProxyAgent<string>['connect']>[1]

/** An agent that opens a tunnel with CONNECT, and verifies the server's certificate as a direct connection does. */
export class TunnelAgent extends HttpsProxyAgent<string> {
  override connect(request: ClientRequest, target: Target): Promise<Socket> {
    const { servername, host = '' } = target as ConnectionOptions
    // The base class passes no name for an IP address, so Node.js would expect a certificate for localhost.
    const verify = (_: string, certificate: PeerCertificate): Error | undefined =>
      checkServerIdentity(servername || host, certificate)
    return super.connect(request, { checkServerIdentity: verify, ...target } as Target)
  }
}
