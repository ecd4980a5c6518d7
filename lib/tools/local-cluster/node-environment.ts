/** The environment that a node inherits from the command that starts it. */

/** The options with which Yarn's Plug'n'Play locates packages, including Samsa's dependencies. */
const packageLoaders =
  /(?<!\S)(?:-r|--require|--(?:experimental-)?loader)[= ]+(?:"[^"]*\.pnp\.[\w.]+"|\S*\.pnp\.[\w.]+)(?!\S)/g

/** Replaces NODE_OPTIONS, which is meant for the user's application, with SAMSA_NODE_OPTIONS. */
export function nodeEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const loaders = env['NODE_OPTIONS']?.match(packageLoaders) ?? []
  return { ...env, NODE_OPTIONS: [...loaders, env['SAMSA_NODE_OPTIONS'] ?? ''].join(' ').trim() }
}
