/**
 * With default timeouts, a node that gets no CPU time or waits for its disk for about 1.5 s leaves the ISRs, hands over
 * its partitions, or causes an election. That happens on a busy machine, and changes what a test observes.
 */

/** The default of test clusters, which expect no failures except their own. Closed connections reveal a killed node. */
export const patientDetectors = { 'broker.session.timeout.ms': '30000', 'controller.quorum.fetch.timeout.ms': '10000' }

/** Leaves Samsa's own timeouts in force, for tests of the failure detectors and for benchmarks. */
export const productDetectors = {}

/** Kafka's defaults, for a test in which a command must wait until a paused or isolated node has been fenced. */
export const kafkaDetectors = { 'broker.session.timeout.ms': '9000', 'controller.quorum.fetch.timeout.ms': '2000' }

/** Formats configs as options of `samsa up`. */
export const setOptions = (configs: Readonly<Record<string, string>>): string =>
  Object.entries(configs)
    .map(([key, value]) => `--set ${key}=${value}`)
    .join(' ')
