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

export const injectFaults = api(10001, 'InjectFaults', '0', '0+', {
  request: {
    /**
     * `heal` removes all faults before new ones are injected. `healPeers` removes only the faults on links to those
     * nodes.
     */
    heal: bool('0+'),
    healPeers: listOf('0+', int32, { nullable: '0+' }),
    faults: array('0+', fault),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+' }),
    /** The active faults after the request. */
    faults: array('0+', fault),
  },
})
