/** The arguments of `option` for the flags that make a local cluster reachable from elsewhere. */

export const hostOption = [
  '--host <address>',
  'address on which other machines or containers can reach the cluster; 0.0.0.0 for all interfaces (default: none)',
] as const

export const advertiseOption = [
  '--advertise <name>',
  'name by which containers reach this machine, such as host.docker.internal; its ports are on loopback, or on --host (default: none)',
] as const
