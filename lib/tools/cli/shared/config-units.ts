/** Parses `--set` and `--config`, whose values may be durations and sizes with units, such as `7d` or `10MB`. */
import { plainConfigValue } from '../../../common/config-value.ts'
import { keyValue } from './parsers.ts'

/** Collects configs, KEY=VALUE, from repeated options. */
export function configEntry(
  text: string,
  previous: readonly (readonly [string, string])[] = [],
): readonly (readonly [string, string])[] {
  return keyValue(text, previous).map(([name, value]) => [name, plainConfigValue(name, value)] as const)
}
