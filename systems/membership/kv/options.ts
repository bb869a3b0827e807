/**
 * What the KV can be told; the defaults are lashup's where it has them. Times with a minimum are drawn from it to twice
 * it.
 */

/** The options of the replicated map. The times of anti-entropy are drawn between the value and twice that. */
export type KvOptions = {
  /** Datagram port of the anti-entropy, the same at every node. */
  readonly port: number;
  /** Topic of the multicast. */
  readonly topic: string;
  /** Where the map is stored. */
  readonly folder: string;
  /** A larger value is counted with a mark. */
  readonly warnBytes: number;
  /** A larger value is refused as "too-large". */
  readonly rejectBytes: number;
  /** Updates that wait for the disk, own and remote: above, operations fail and remote updates are dropped. */
  readonly pendingMax: number;
  /** Anti-entropy with a neighbour begins this long after the link came up. */
  readonly entropyStartUs: number;
  /** It begins again this long after it ended. */
  readonly entropyEveryUs: number;
  /** The shortest pause between two pages of keys. */
  readonly pageUsMin: number;
  /** The longest such pause. */
  readonly pageUsMax: number;
  /** Keys in one page. */
  readonly pageKeysMax: number;
  /** A page is sent again after this long if it got no reply, or if the peer requested something. */
  readonly pageAgainUs: number;
  /** If more pages follow, the first repeat comes this soon after the requested values. Default: no sooner. */
  readonly pageConfirmUs?: number;
  /** How often a page is tried. */
  readonly pageTriesMax: number;
  /** What anti-entropy brought goes on to the other neighbours after this long. */
  readonly passOnUs: number;
  /** What a peer is known to have is forgotten when it was unreachable for so long. */
  readonly purgeUs: number;
  /** Changes are gathered for so long before subscribers are called. */
  readonly flushUs: number;
  /** The journal is replaced by a snapshot when it is larger, and larger than the snapshot before. */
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
