/** Settings that the file source and the file sink share. */
import { setting } from '../../types.ts'

/** The settings for the file format. */
export const fileSettings = {
  format: setting('string', 'lines', 'The file format. The first line of a CSV file is its header.', {
    oneOf: ['lines', 'ndjson', 'csv'],
  }),
  'csv.delimiter': setting('string', ',', 'The character that separates CSV fields.'),
} as const
