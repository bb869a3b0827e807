/** The messages between the replicas of one object, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { type ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { FRAME_HEADER, frame, readFrames } from "../../kit/frame.ts";
import { BLOB, checked, decode, type Fields, type Shape, UINT, unionByType } from "../../kit/shape.ts";
import type { Clock } from "../causal/clock.ts";
import { CLOCK } from "../causal/clock-shape.ts";

/**
 * The header of every replication message. It identifies the boots (incarnation numbers) of the sender and the
 * receiver.
 */
export type Boots = {
  /** The sender's incarnation number. */
  readonly boot: number;
  /** The receiver's newest incarnation number that the sender knows of, or 0 if it knows none. */
  readonly of: number;
};

/** The header of a message in delta replication: both boots, and a piggybacked acknowledgement. */
export type Header = Boots & {
  /** The number of updates made by the receiver's boot `of` that the sender holds durably. */
  readonly have: number;
};

export type ReplicaMessage = Header &
  (
    | { readonly type: "ack" }
    /** The reply to a delta that would have left a gap. It asks the delta's sender to resend from update `have` + 1. */
    | { readonly type: "gap" }
    /** One delta that joins the sender's own updates `from` to `through`. */
    | { readonly type: "delta"; readonly from: number; readonly through: number; readonly bytes: Uint8Array }
    /** A digest of the sender's contents. A receiver whose digest differs replies with "want". */
    | { readonly type: "digest"; readonly bytes: Uint8Array }
    | Want
    | Part
    | Report
  );

/**
 * A request for a peer's whole state. `seen` is the requester's version vector. `transfer` and `offset` ask for the
 * next piece of a running transfer, and are both 0 to request a new one.
 */
export type Want = {
  readonly type: "want";
  readonly seen: Clock;
  readonly transfer: number;
  readonly offset: number;
};

/** A message with one piece of a state transfer: `bytes` starts at `offset` in an encoded state of `total` bytes. */
export type Part = {
  readonly type: "part";
  readonly transfer: number;
  readonly offset: number;
  readonly total: number;
  readonly bytes: Uint8Array;
};

/**
 * A replica's report of the updates that it contains. Peers use reports to find the history that all replicas have, and
 * that can be trimmed (stability.ts). A restarted peer also learns from them whether it has all updates of its earlier
 * boots (succession.ts).
 */
export type Report = {
  readonly type: "report";
  readonly seen: Clock;
  /** The newest incarnation number that the sender knows for each host, including itself. */
  readonly boots: Clock;
  /** The sender's promise that all its future updates will have a logical time greater than this. */
  readonly time: number;
};

export const BOOTS: Fields<Boots> = { boot: UINT, of: UINT };
export const WANT: Fields<Omit<Want, "type">> = { seen: CLOCK, transfer: UINT, offset: UINT };
export const PART: Fields<Omit<Part, "type">> = { transfer: UINT, offset: UINT, total: UINT, bytes: BLOB };
export const REPORT: Fields<Omit<Report, "type">> = { seen: CLOCK, boots: CLOCK, time: UINT };
const HEADER = { ...BOOTS, have: UINT };

const MESSAGE = unionByType<ReplicaMessage>({
  ack: HEADER,
  gap: HEADER,
  delta: { ...HEADER, from: UINT, through: UINT, bytes: BLOB },
  digest: { ...HEADER, bytes: BLOB },
  want: { ...HEADER, ...WANT },
  part: { ...HEADER, ...PART },
  report: { ...HEADER, ...REPORT },
});

export const replicaCodec: Codec<ReplicaMessage> = framedCodec(MESSAGE, (message, reader) => {
  if (message.type === "part") checkPart(message, reader);
  if (message.type === "delta" && (message.from < 1 || message.through < message.from))
    reader.fail(`a delta goes from ${message.from} to ${message.through}.`);
});

export function checkPart({ offset, bytes, total }: Part, reader: ByteReader): void {
  if (offset + bytes.length > total) reader.fail("a part extends past the end of its transfer.");
}

/**
 * Returns a codec that wraps each message in one frame with a checksum. `check` is called on each decoded message, and
 * should fail if it is inconsistent.
 */
export function framedCodec<M extends { readonly type: string }>(
  shape: Shape<M>,
  check: (message: M, reader: ByteReader) => void,
): Codec<M> {
  const valid = checked(shape, check);
  return {
    typeOf: (message) => message.type,
    encode: (message) => {
      const writer = new ByteWriter();
      shape.write(writer, message);
      return frame(writer.finish());
    },
    decode: (bytes) => {
      const { payloads, isWhole } = readFrames(bytes);
      if (payloads.length === 1 && isWhole) return decode(valid, payloads[0]!);
      throw new RangeError(`a message of ${bytes.length - FRAME_HEADER} bytes is damaged`);
    },
  };
}
