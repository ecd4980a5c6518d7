/**
 * InjectFaults (10001), version 0, a Samsa extension: injects faults into the node that receives it, or heals them.
 * Each kind of fault uses only some of the fields.
 */
import { api, array, bool, float64, int16, int32, int64, listOf, string } from '../schema.ts'

const fault = {
  kind: string('0+'),
  /** The affected peers, or null for all nodes. */
  peers: listOf('0+', int32, { nullable: '0+', default: null }),
  direction: string('0+', { default: 'both' }),
  delayMs: int32('0+', { default: 0 }),
  lossRate: float64('0+', { default: 0 }),
  skewMs: int64('0+', { default: 0 }),
}

const clientFault = {
  effect: string('0+'),
  clientId: string('0+', { nullable: '0+' }),
  apis: listOf('0+', string),
  topic: string('0+', { nullable: '0+' }),
  group: string('0+', { nullable: '0+' }),
  share: float64('0+'),
  seed: int64('0+'),
  /** -1 if the fault lasts until it is healed. */
  durationMs: int32('0+'),
  delayMs: int32('0+'),
  jitterMs: int32('0+'),
  /** -1 if the bandwidth is unlimited. */
  bytesPerSecond: int64('0+'),
  errorCode: int16('0+'),
}

/** Client faults are in a tagged field, so that the nodes and tools of 0.4.0 ignore them. */
const clientFaults = array('0+', clientFault, { tag: 60 })

export const injectFaults = api(10001, 'InjectFaults', '0', '0+', {
  request: {
    /**
     * `heal` removes all faults before new ones are injected. `healPeers` removes only the faults on links to those
     * nodes.
     */
    heal: bool('0+'),
    healPeers: listOf('0+', int32, { nullable: '0+' }),
    faults: array('0+', fault),
    clientFaults,
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+' }),
    /** The active faults after the request. */
    faults: array('0+', fault),
    clientFaults,
  },
})
