/** Defines TCP segments, and the buffer sizes and timeouts of connections. */

/**
 * A TCP segment, with the header fields that the simulation needs. `connection` replaces the pair of initial sequence
 * numbers: it distinguishes a connection from an older one between the same ports. SYN and FIN each take one sequence
 * number, as in RFC 9293.
 */
export type Segment = {
  readonly connection: number;
  readonly fromPort: number;
  readonly toPort: number;
  readonly kind: SegmentKind;
  readonly seq: number;
  readonly bytes: Uint8Array | null;
  /**
   * The whole writes from which `bytes` were taken, so that a script can match on their text. Null if `bytes` are
   * exactly one write.
   */
  readonly writes?: readonly Uint8Array[] | null | undefined;
  /** The next sequence number that the sender of this segment expects; -1 in a first SYN and in a RST. */
  readonly ack: number;
  readonly windowBytes: number;
};

/**
 * The type of a TCP segment. A "probe" requests an acknowledgement, for keep-alive or while the peer's window is
 * closed.
 */
export type SegmentKind = "syn" | "data" | "fin" | "ack" | "probe" | "rst";

/**
 * The number that represents each type of segment in the digest. Never renumber them, because stored digests would
 * change.
 */
export const SEGMENT_CODE: { readonly [kind in SegmentKind]: number } = {
  syn: 1,
  data: 2,
  fin: 3,
  ack: 4,
  probe: 5,
  rst: 6,
};

/** The size of the IPv4 and TCP headers without options. */
export const HEADER_BYTES = 40;

export type StreamOptions = {
  /**
   * The size of the send buffer. `write` returns false once this many bytes are unsent or unacknowledged. Default: 64
   * KiB.
   */
  readonly sendBufferBytes: number;
  /**
   * The size of the receive buffer. If a process does not read, the receive window closes after this many bytes.
   * Default: 64 KiB.
   */
  readonly receiveBufferBytes: number;
  /** The maximum number of stream bytes in one packet. Default: 8,192. */
  readonly segmentBytesMax: number;
  /**
   * The lower bound of the retransmission timeout, which follows the round-trip time and doubles with each retry.
   * Default: 200 ms, as on Linux.
   */
  readonly retryUsMin: number;
  /** The upper bound of the retransmission timeout. Default: 1 s, scaled down from Linux's 120 s. */
  readonly retryUsMax: number;
  /**
   * A connection fails with ETIMEDOUT if sent data gets no acknowledgement for this long (RFC 5482). Default: 924.6 s,
   * as on Linux. In a simulation that is driven directly through `Control`, without a scenario, the default is 5 s.
   */
  readonly userTimeoutUs: number;
  /** The timeout of a `connect` call that does not specify its own. Default: 3 s. */
  readonly connectTimeoutUs: number;
  /**
   * The maximum number of connections that wait for a listener's process to accept them. Further SYNs are ignored. If
   * set, it also caps the `backlogMax` of `listen`, as Linux caps Node's default of 511. Default: 128.
   */
  readonly backlogMax: number;
};

/**
 * The default size of the send buffer of a guest's socket. Linux lets the buffer grow to 4 MiB (tcp_wmem), part of
 * which is overhead.
 */
export const LINUX_SEND_BUFFER_BYTES = 1_048_576;

export const STREAM_DEFAULT: StreamOptions = {
  sendBufferBytes: 65_536,
  receiveBufferBytes: 65_536,
  segmentBytesMax: 8_192,
  retryUsMin: 200_000,
  retryUsMax: 1_000_000,
  userTimeoutUs: 5_000_000,
  connectTimeoutUs: 3_000_000,
  backlogMax: 128,
};
