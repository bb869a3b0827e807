/**
 * Handles markers, which are all that Raft keeps of a DurableMachine's state. A marker is a snapshot with only the
 * metadata. Its encoding is stored twice: by the machine, as its position, and as Raft's snapshot file. The machine
 * stores it first, so the machine's position is never older than the file.
 */
import { concatenate } from "../kit/bytes.ts";
import { Chunks } from "./chunks.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Snapshot } from "./message.ts";
import { decodeSnapshot, encodeSnapshot } from "./snapshot-file.ts";
import { encodeImage, type Image } from "./snapshot-image.ts";
import type { MemoryMachine } from "./state-machine.ts";

export function isDurable(machine: MemoryMachine | DurableMachine): machine is DurableMachine {
  return "save" in machine;
}

export function markerOf(at: Omit<Snapshot, "data" | "checksum">, head: Omit<Image, "state">): Snapshot {
  const data = encodeImage({ ...head, state: [] });
  return { ...at, data, checksum: data.checksum(), isMarker: true };
}

export function positionOf(marker: Snapshot): Uint8Array {
  return concatenate(encodeSnapshot(marker).parts);
}

/**
 * Decodes the position that a DurableMachine has stored into a snapshot marker. Returns null for null, and throws
 * DecodeError for invalid bytes.
 */
export function markerAt(position: Uint8Array | null): Snapshot | null {
  return position === null ? null : decodeSnapshot(new Chunks([position]));
}

/** Replaces a DurableMachine's state with the serialized `state`, and stores `marker` as its position. */
export async function importState(
  machine: DurableMachine,
  marker: Snapshot,
  state: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const incoming = machine.receive();
  for await (const part of state) await incoming.write(part);
  await incoming.install(positionOf(marker));
}
