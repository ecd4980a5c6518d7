/** Help paragraphs that tell similar commands apart. */

export const copyChoice =
  'Use "samsa backup" to protect a cluster, "samsa dump" to export topics to a portable file, and "samsa save" to start test clusters from prepared data.'
