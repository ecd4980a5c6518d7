/** Tests that a test cluster warns about each option that it accepts without acting on it. */
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { warningsOf } from '../../support/warnings.ts'

t.test('each call names the options that it ignores', async (t) => {
  await using cluster = await createCluster()
  await using disabled = await createCluster({ set: { 'chaos.enabled': false } })
  // The invalid match ends the call before it starts a worker.
  const verify = (options: object) =>
    cluster.verify({ in: 'a', out: 'b', match: '=', ...options }, () => undefined).catch(() => undefined)
  const cases: readonly (readonly [() => unknown, ...string[]])[] = [
    [() => cluster.chaos('skew', '1', { by: '0', for: '1ms', delay: undefined })],
    [() => cluster.chaos('pause', '1', { for: '1ms' })],
    [
      () => cluster.chaos('disk-slow', '1', { loss: '5%', for: '1ms' }),
      `chaos('disk-slow') ignores the option "loss". Its options are delay, for.`,
    ],
    [() => cluster.chaos('heal', '1', { for: '1s' }), `chaos('heal') ignores the option "for". It has no options.`],
    [() => cluster.advance('1s', { silence: 'a' }), 'advance() ignores the option "silence". Its options are silent.'],
    [
      () => cluster.fail({ api: 'Produce', error: 'NOT_CONTROLLER', count: 2 }),
      'fail() ignores the option "count". Its options are api, topic, error, times.',
    ],
    [
      () => verify({ skip: ['before-produce:reject', 'before-produce:rejct'] }),
      'verify() ignores "before-produce:rejct" in skip, because it is not a crash point.',
    ],
    [
      () => verify({ poison: true }),
      'verify() ignores the option "poison". Its options are in, out, match, expect, seconds, rate, seed, faults, sample, keyField, lookup, reset, ordered, skip.',
    ],
    [() => disabled.chaos('disk-full'), 'node 1 has chaos.enabled=false, so it ignores the fault.'],
    [() => disabled.clientFault('refuse'), 'node 1 has chaos.enabled=false, so it ignores the fault.'],
  ]
  for (const [call, ...warnings] of cases) t.strictSame(await warningsOf(call), warnings, String(call))
})
