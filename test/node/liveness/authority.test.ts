/** The authority of a broker whose lease ends at 2 s, with the default timeouts. */
import t from 'tap'
import { pingBroker } from '../../../lib/node/broker/leadership/follower-polls.ts'
import { Evidence } from '../../../lib/node/liveness/authority.ts'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'

const leased = { leasedEndOffset: 10, replacedEndOffset: 0 }
const newer = { leasedEndOffset: 11, replacedEndOffset: 0 }
const replaced = { leasedEndOffset: 11, replacedEndOffset: 11 }
const rejection = await pingBroker(() => Promise.reject(new PeerError('failed', 'starting')), 2, 1000, undefined)

/** Returns the times at which the authority changes. The broker has the metadata below offset 10, and one peer. */
function changesOf({
  response = () => undefined,
  roundTripMs = 0,
  isHeard = false,
  pause = [0, 0],
  facts = () => ({}),
}) {
  const evidence = new Evidence(leaseTimes(2000, 500), { overdueAt: 1000, endsAt: 2000 })
  const changes = {}
  let latest = 'leased'
  for (let now = 0; now < 12_000; now += 100) {
    if (now > pause[0] && now < pause[1]) continue
    if (now === pause[1]) evidence.paused(pause[1] - pause[0])
    const report = now >= 1000 + roundTripMs ? response(now) : undefined
    if (report !== undefined) evidence.peerResponded(2, now - roundTripMs, report, now)
    if (isHeard && now >= roundTripMs) evidence.heard(now - roundTripMs, now)
    evidence.observe({ received: 10, peers: [2], mayHaveQuorum: true, disk: 'good', ...facts(now) }, now)
    const state = evidence.authority(now) + (evidence.relay(now) === 2 ? ', relays' : '')
    if (state !== latest) changes[now] = latest = state
  }
  return changes
}

const cases = {
  'newer metadata alone is no proof': [
    { response: () => newer },
    { 2000: 'doubtful, relays', 4000: 'unconfirmed, relays' },
  ],
  'a replaced leader is proof': [
    { response: (now) => (now < 2300 ? leased : replaced) },
    { 2000: 'doubtful, relays', 2300: 'unconfirmed, relays' },
  ],
  'peers without a lease': [{ response: () => ({}) }, { 2000: 'doubtful', 4000: 'survivor' }],
  'late responses do not show that there is no quorum': [
    { response: () => ({}), roundTripMs: 700 },
    { 2000: 'doubtful', 4000: 'unconfirmed' },
  ],
  'a slow peer with newer metadata cannot relay': [
    { response: () => newer, roundTripMs: 700 },
    { 2000: 'doubtful', 3700: 'cutOff' },
  ],
  'a slow peer reports a replaced leader': [{ response: () => replaced, roundTripMs: 700 }, { 2000: 'cutOff' }],
  'an earlier release cannot relay': [{ response: () => ({ leasedEndOffset: 11 }) }, { 2000: 'cutOff' }],
  'a slow disk': [{ response: () => leased, facts: () => ({ disk: 'slow' }) }, { 2000: 'cutOff, relays' }],
  'other responses': [
    { isHeard: true, roundTripMs: 1900 },
    { 2000: 'doubtful', 4000: 'unconfirmed' },
  ],
  'other responses that take as long as a lease': [{ isHeard: true, roundTripMs: 2000 }, { 2000: 'cutOff' }],
  'silent peers': [{}, { 2000: 'cutOff' }],
  'a peer that pauses for less than a session': [
    { response: (now) => (now > 1000 && now < 2900 ? undefined : {}) },
    { 2000: 'doubtful', 4000: 'survivor' },
  ],
  "the broker's own pause is not the silence of its peers": [
    { pause: [100, 9000] },
    { 9000: 'doubtful', 10_900: 'cutOff' },
  ],
  "the broker's own pause does not use up its doubt": [
    { response: () => ({}), pause: [2500, 9000] },
    { 2000: 'doubtful', 10_500: 'survivor' },
  ],
  'dead voters': [{ facts: () => ({ peers: [], mayHaveQuorum: false }) }, { 2000: 'survivor' }],
  'connections that closed during a pause': [
    { pause: [100, 9000], facts: () => ({ peers: [], mayHaveQuorum: false }) },
    { 9000: 'doubtful', 9500: 'survivor' },
  ],
  'a restarted peer that rejects pings': [
    {
      response: (now) => (now > 5200 ? rejection : undefined),
      facts: (now) => ({ peers: now > 5000 ? [2] : [], mayHaveQuorum: false }),
    },
    { 2000: 'survivor' },
  ],
}

t.test('doubt ends only with proof, with the silence of all peers, or after a session of running time', async (t) => {
  for (const [name, [history, expected]] of Object.entries(cases)) t.strictSame(changesOf(history), expected, name)
})
