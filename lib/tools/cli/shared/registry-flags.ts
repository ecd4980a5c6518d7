/** The flag `--registry`, which all commands that use schemas share. */
import { registryUrls } from '../../../client/schemas/requests.ts'
import { InvalidValue } from '../../common/values.ts'

/** The arguments of `option` for `--registry`. */
export const registryOption = [
  '--registry <url>',
  'URL of another schema registry, which may contain USER:PASSWORD@ (default: the registry of the cluster)',
  (text: string): string => {
    const url = /^\w+:\/\//.test(text) ? text : `http://${text}`
    if (registryUrls(url).every((one) => /^https?:/i.test(one) && URL.canParse(one))) return url
    throw new InvalidValue('Expected a URL such as http://localhost:8081.')
  },
] as const
