/** Makes polls, retries and small messages less frequent, because in simulated time they only cost CPU time. */

/** The pace of the clients. The plan adds the moments at which they write. */
export const simulatedPace = {
  client: { retryBackoffMs: 250, retryBackoffMaxMs: 2000, metadataMaxAgeMs: 30_000 },
  fetchWaitMs: 8000,
  gatherMs: 1000,
  processorLifeMs: 40_000,
  reconnectMs: 2000,
  viewMaxAgeMs: 15_000,
  injectorPollMs: 2000,
  recoveryPollMs: 200,
}

/** The pace of the quorum in the simulations with long timeouts. */
export const quorumTimes = { tickMs: 400, fetchWaitMs: 2400 }
