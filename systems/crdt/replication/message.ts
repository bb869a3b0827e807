/** The messages between the replicas of one object, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { type ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { FRAME_HEADER, frame, readFrames } from "../../kit/frame.ts";
import { BLOB, checked, decode, type Fields, type Shape, UINT, unionByType } from "../../kit/shape.ts";
import type { Clock } from "../causal/clock.ts";
import { CLOCK } from "../causal/clock-shape.ts";

/** Begins every message, and identifies the boots of its sender and its receiver. */
export type Boots = {
  /** The sender's boot. */
  readonly boot: number;
  /** The newest boot of the receiver that the sender knows of; 0 for none. */
  readonly of: number;
};

/** The boots, and what the sender acknowledges. */
export type Header = Boots & {
  /** How many updates of that boot the sender holds durably. */
  readonly have: number;
};

export type ReplicaMessage = Header &
  (
    | { readonly type: "ack" }
    /** What came does not follow what the receiver holds: begin again behind `have`. */
    | { readonly type: "gap" }
    /** The sender's own updates `from` to `through`, joined. */
    | { readonly type: "delta"; readonly from: number; readonly through: number; readonly bytes: Uint8Array }
    /** A digest of all that the sender contains. A replica with another digest sends a `want`. */
    | { readonly type: "digest"; readonly bytes: Uint8Array }
    | Want
    | Part
    | Report
  );

/** Requests what the sender lacks. `transfer` and `offset` continue a transfer that has begun; 0 and 0 begin one. */
export type Want = {
  readonly type: "want";
  readonly seen: Clock;
  readonly transfer: number;
  readonly offset: number;
};

/** A piece of a whole-state transfer. */
export type Part = {
  readonly type: "part";
  readonly transfer: number;
  readonly offset: number;
  readonly total: number;
  readonly bytes: Uint8Array;
};

/** What the sender contains, for deciding what everybody has: see stability.ts. */
export type Report = {
  readonly type: "report";
  readonly seen: Clock;
  /** The newest boot known of each host, the sender's own included. */
  readonly boots: Clock;
  /** No update that the sender makes after this has a time at or below it. */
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

/** Puts each message into one frame with a checksum. `check` refuses decoded messages that are inconsistent. */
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
