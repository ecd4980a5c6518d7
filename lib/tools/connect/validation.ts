/** Builds the response of the config validation endpoint in Kafka Connect's format. */
import type { CheckedConfig } from './config.ts'
import { withoutSecrets } from './secrets.ts'
import type { Config } from './settings.ts'

const group = 'Common'

/** Lists every setting with its definition, its value and its errors. */
export function validationResponse(name: string, config: Config, { settings, problems, unknown }: CheckedConfig) {
  const values = withoutSecrets(config, settings)
  const configs = Object.entries(settings).map(
    ([key, { type, isRequired, default: text, importance, doc, oneOf }], index) => ({
      definition: {
        name: key,
        type: type.toUpperCase(),
        required: isRequired,
        default_value: isRequired ? null : text,
        importance: importance.toUpperCase(),
        documentation: doc,
        group,
        order_in_group: index + 1,
        width: 'MEDIUM',
        display_name: key,
        dependents: [],
      },
      value: {
        name: key,
        value: values[key] ?? (isRequired ? null : text),
        recommended_values: oneOf ?? [],
        errors: [problems.get(key) ?? []].flat(),
        visible: true,
      },
    }),
  )
  return { name, error_count: problems.size, groups: [group], configs, unknown }
}
