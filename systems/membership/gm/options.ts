/** The options of global membership. The defaults are lashup's, where it has one. */

export type GmOptions = {
  /** Datagram port, the same at every node. */
  readonly port: number;
  /** The folder in which the node's epoch is stored. */
  readonly folder: string;
  /** The time to live of a flooded record, in hops. */
  readonly ttl: number;
  /** A node publishes a new version of its record at least this often, even if nothing has changed. */
  readonly refreshUs: number;
  /**
   * A node's record is trimmed (removed) if no newer version has arrived for this long. Its version is remembered for
   * as long again.
   */
  readonly trimAfterUs: number;
  /** The interval between scans for expired records. */
  readonly trimEveryUs: number;
  /** The number of changes of a node's own view that it may publish in a burst, without delay. */
  readonly updateBurst: number;
  /**
   * Once `updateBurst` is used up, a node publishes at most one record of its view per this interval, with all changes
   * since the previous record.
   */
  readonly updateUs: number;
  /**
   * The minimum interval between rounds of flooding to the neighbours. Records that arrive meanwhile are batched into
   * the next round.
   */
  readonly floodUs: number;
  /**
   * Maximum number of records in one message. With 1, a peer's confirmation of a leave cannot also say whether that
   * peer is leaving, so `leave` may be confirmed by a node that is leaving too.
   */
  readonly recordsPerMessageMax: number;
  /** Maximum number of record versions in one synchronization message. */
  readonly versionsPerMessageMax: number;
  /**
   * The interval at which a node compares a hash of its records with a random neighbour, to repair lost messages. It is
   * drawn between this value and twice that.
   */
  readonly resyncUs: number;
  /** The minimum interval at which one peer is sent the versions of all records. */
  readonly digestUs: number;
  /** Maximum number of nodes in the table of records. Records of further nodes are refused. */
  readonly nodesMax: number;
};

export const GM_DEFAULTS: GmOptions = {
  port: 7103,
  folder: "/membership-gm",
  ttl: 10,
  refreshUs: 300_000_000,
  trimAfterUs: 86_400_000_000,
  trimEveryUs: 3_600_000_000,
  updateBurst: 3,
  updateUs: 1_000_000,
  floodUs: 50_000,
  recordsPerMessageMax: 50,
  versionsPerMessageMax: 200,
  resyncUs: 10_000_000,
  digestUs: 1_000_000,
  nodesMax: 20_000,
};
