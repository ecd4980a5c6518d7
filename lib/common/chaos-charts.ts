/** The data from which the script of a chaos report draws its charts. */
import type { Millis } from './ids.ts'

/** One chart. Its times count from the start of the run. */
export interface ReportChart {
  readonly title: string
  readonly unit: 'count' | 'ms'
  readonly durationMs: Millis
  readonly points: readonly (readonly [at: Millis, value: number])[]
}

/** The width of the axis of a chart, and of the names of the lanes above it, so that their times line up. */
export const reportAxisPixels = 120
