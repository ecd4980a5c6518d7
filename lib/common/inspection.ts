/** Tells the fetches of a lag report or a diagnosis from those of a consumer. */

/** A fetch with this rack is no use of its topic. No broker has the rack, so the leader serves it, also in Kafka. */
export const inspectionRack = 'samsa-inspection'
