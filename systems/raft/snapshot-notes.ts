/**
 * Defines notes: the control messages with which members coordinate large snapshots (snapshot-turns.ts,
 * snapshot-limit.ts). Safety never depends on a note, so any of them may be lost.
 *
 * A note travels as a forwarded command of term 0. No leader has that term, so it is never taken for a command.
 */
import { DecodeError } from "../kit/decode-error.ts";
import { U48 } from "../kit/fixed-shapes.ts";
import { withVersion } from "../kit/sealed.ts";
import { decode, encode, FLAG, union } from "../kit/shape.ts";
import type { ForwardMessage, NodeId } from "./message.ts";

export type SnapshotNote =
  /** The sender waits for its turn to take a snapshot. `index` is that of its latest snapshot. */
  | { readonly kind: "claim"; readonly index: number; readonly isLeader: boolean }
  /** The sender is about to block, and may be silent for up to `pauseUs`. */
  | { readonly kind: "busy"; readonly pauseUs: number }
  /** The sender is no longer blocked by a snapshot. `index` is the log index of its latest snapshot. */
  | { readonly kind: "done"; readonly index: number }
  /** The sender leads, and its snapshot of `bytes` is too large to be sent. */
  | { readonly kind: "oversized"; readonly bytes: number }
  /** Asks members with an oversized snapshot to take another, because the state may have shrunk. */
  | { readonly kind: "retake" };

const NOTE = withVersion(
  1,
  union<SnapshotNote>({
    claim: { index: U48, isLeader: FLAG },
    busy: { pauseUs: U48 },
    done: { index: U48 },
    oversized: { bytes: U48 },
    retake: {},
  }),
);

export function messageOfNote(from: NodeId, to: NodeId, note: SnapshotNote): ForwardMessage {
  return { kind: "forward", from, to, term: 0, context: 0, data: encode(NOTE, note) };
}

/**
 * Decodes a control message about snapshots, which travels as a forwarded command of term 0. Returns null if its format
 * is unknown to this release.
 */
export function noteOfMessage({ data }: ForwardMessage): SnapshotNote | null {
  try {
    return decode(NOTE, data);
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
