/** Help paragraphs that tell similar commands apart. */

export const webUiChoice =
  'To open the web UI, use "samsa page" or its alias "samsa ui". To run a separate server on a fixed port, for a team or for Prometheus, use "samsa http".'

export const copyChoice =
  'Use "samsa backup" to protect a cluster, "samsa dump" to export topics to a portable file, and "samsa save" to start test clusters from prepared data.'
