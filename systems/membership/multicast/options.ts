/** The options of multicast. The default time to live and replication are lashup's. */

export type MulticastOptions = {
  /** Datagram port, the same at every node. */
  readonly port: number;
  /** A packet goes over at most this many hops. */
  readonly ttl: number;
  /**
   * The number of trees that carry each packet: one rooted at the sender, and the others at random neighbours of the
   * sender.
   */
  readonly replication: number;
  /**
   * If true, a subscriber gets each message once. If false, as in lashup, it may get a message up to `replication`
   * times.
   */
  readonly isDeduplicated: boolean;
  /** A received packet is announced to the neighbours after this long, in one batch with later packets. */
  readonly announceUs: number;
  /** The number of times that each packet is announced to the neighbours. */
  readonly announceTimes: number;
  /**
   * An announced packet that has not arrived after this long is requested from an announcer. Retries go to the
   * announcers in turn.
   */
  readonly graftUs: number;
  /** How long packets are kept for neighbours that request them. */
  readonly keepUs: number;
  /** Maximum number of packets kept for neighbours that request them. */
  readonly keepCountMax: number;
  /** Maximum total payload size of the packets kept for neighbours that request them. */
  readonly keepBytesMax: number;
  /**
   * Maximum number of announced but missing packets to track. Further packets are not requested until they are
   * announced again.
   */
  readonly missingMax: number;
  /** The number of recent packets remembered per origin to detect duplicates. Older packets are dropped. */
  readonly windowMax: number;
  /** The duplicate detection of an origin is discarded after this long without a packet from it. */
  readonly forgetUs: number;
};

export const MULTICAST_DEFAULTS: MulticastOptions = {
  port: 7104,
  ttl: 20,
  replication: 2,
  isDeduplicated: false,
  announceUs: 250_000,
  announceTimes: 2,
  graftUs: 250_000,
  keepUs: 30_000_000,
  keepCountMax: 1_000,
  keepBytesMax: 16_777_216,
  missingMax: 1_000,
  windowMax: 1_024,
  forgetUs: 600_000_000,
};
