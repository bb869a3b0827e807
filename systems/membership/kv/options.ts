/** The options of the replicated map. The defaults are lashup's, where it has one. */

/**
 * The options of the replicated map. `entropyStartUs` and `entropyEveryUs` are drawn between the value and twice that.
 */
export type KvOptions = {
  /** Datagram port of the anti-entropy, the same at every node. */
  readonly port: number;
  /** The multicast topic on which changed values are sent. */
  readonly topic: string;
  /** Where the map is stored. */
  readonly folder: string;
  /** An update that makes a value larger than this is reported with the mark "kv.value-large". */
  readonly warnBytes: number;
  /** An update that would make a value larger than this is refused as "too-large". */
  readonly rejectBytes: number;
  /**
   * Maximum number of local and remote updates waiting for the disk. Beyond it, operations fail and remote updates are
   * dropped.
   */
  readonly pendingMax: number;
  /** Anti-entropy with a neighbour begins this long after the link came up. */
  readonly entropyStartUs: number;
  /** The interval from the end of one anti-entropy exchange with a neighbour to the start of the next. */
  readonly entropyEveryUs: number;
  /** The shortest pause between two pages of keys in anti-entropy. */
  readonly pageUsMin: number;
  /** The longest pause between two pages of keys in anti-entropy. */
  readonly pageUsMax: number;
  /** Maximum number of keys in one page of anti-entropy. A page is also limited to 16 KiB. */
  readonly pageKeysMax: number;
  /** A page of anti-entropy is resent after this long if it got no reply, or if the peer requested values from it. */
  readonly pageAgainUs: number;
  /**
   * The delay between sending requested values and resending their page of keys, to ask what the peer still lacks. It
   * applies only if more values or pages follow. Default: the page is resent after `pageAgainUs`.
   */
  readonly pageConfirmUs?: number;
  /** Maximum number of times that a page is sent without progress, before anti-entropy abandons the exchange. */
  readonly pageTriesMax: number;
  /** After anti-entropy brings a new value, exchanges with the other neighbours start within this time. */
  readonly passOnUs: number;
  /** A node forgets which changes a peer has once that peer has been unreachable for this long. */
  readonly purgeUs: number;
  /** Changes are batched for this long before subscribers are called. */
  readonly flushUs: number;
  /** The journal is replaced by a snapshot once it exceeds both this size and the size of the previous snapshot. */
  readonly journalBytesMax: number;
};

export const KV_DEFAULTS: KvOptions = {
  port: 7105,
  topic: "kv",
  folder: "/membership-kv",
  warnBytes: 60_000_000,
  rejectBytes: 100_000_000,
  pendingMax: 32,
  entropyStartUs: 30_000_000,
  entropyEveryUs: 60_000_000,
  pageUsMin: 5_000,
  pageUsMax: 15_000,
  pageKeysMax: 16,
  pageAgainUs: 200_000,
  pageTriesMax: 10,
  passOnUs: 500_000,
  purgeUs: 120_000_000,
  flushUs: 10_000,
  journalBytesMax: 262_144,
};
