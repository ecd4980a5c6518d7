/** Distinguishes the fetches of a lag report or a diagnosis from a consumer's fetches. */

/** A fetch with this rack is no use of its topic. No broker has the rack, so the leader serves it, as in Kafka. */
export const inspectionRack = 'samsa-inspection'
