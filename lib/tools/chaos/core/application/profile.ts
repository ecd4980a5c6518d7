/** Learns from the run without faults which steps an application takes, and at what pace. */
import type { Millis } from '../../../../common/ids.ts'
import { callsPerRecord } from './call-points.ts'
import type { Profile } from './events.ts'
import { type Observation, sentAt } from './observation.ts'

/** The default `auto.commit.interval.ms`. */
const autoCommitMs: Millis = 5000

/** The longest commit interval that the few seconds without faults can measure. */
const maxMeasuredMs: Millis = 1000

/** Returns the profile of the application in a run without faults. */
export function profileOf(seen: Observation): Profile {
  const inputs = [...seen.inputs.values()]
  const latencies = inputs
    .flatMap((input) => seen.outputsOf(input).map(({ record, to }) => (record?.t ?? to) - sentAt(input)))
    .sort((a, b) => a - b)
  const [from, to] = [inputs[0]?.t ?? 0, inputs.at(-1)?.t ?? 0]
  const commits = [...seen.commits.values()].flat().flatMap(({ t }) => (t > from && t < to ? [t] : []))
  const times = [from, ...commits.sort((a, b) => a - b), to]
  const longestGapMs = times.reduce((longest, t, index) => Math.max(longest, t - (times[index - 1] ?? t)), 0)
  const steps = [...new Set(seen.steps.map(({ step }) => step))]
  const commitMs =
    longestGapMs < maxMeasuredMs ? longestGapMs : steps.includes('acknowledge') ? maxMeasuredMs : autoCommitMs
  const calls = Object.entries(seen.judged?.calls ?? {})
  return {
    steps,
    acks: [...new Set(seen.steps.flatMap(({ step, acks }) => (step === 'produce' ? [acks] : [])))],
    commitMs: Math.round(commitMs),
    latencyMs: Math.round(latencies[latencies.length >> 1] ?? 0),
    calls: Object.fromEntries(calls.map(([name, requests]) => [name, callsPerRecord(requests, inputs.length)])),
    http: seen.judged?.http ?? [],
  }
}

/** Returns how long it can take until the application commits again. */
export function commitWaitMs({ commitMs }: Profile): Millis {
  return 1.1 * commitMs + 500
}
